#include "servers/engines/pause_login.h"

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "process/messages/explain.h"
#include "process/read_file.h"
#include "process/status_macros.h"
#include "process/write_file.h"
#include "servers/engines/password_hash.h"
#include "servers/engines/scripts.h"

namespace hexad::servers {
namespace {

std::string PausePasswordFile(const std::string& recipe_dir) {
  return recipe_dir + "/pause-password";
}

absl::StatusOr<std::string> EnsurePausePassword(const std::string& recipe_dir) {
  auto known = ReadPausePassword(recipe_dir);
  if (!absl::IsNotFound(known.status())) return known;
  std::string password = absl::BytesToHexString(SecureRandomBytes(16));
  RETURN_IF_ERROR(process::WriteFileAtomically(PausePasswordFile(recipe_dir), password, 0600));
  return password;
}

}  // namespace

absl::StatusOr<std::string> ReadPausePassword(const std::string& recipe_dir) {
  return process::ReadFile(PausePasswordFile(recipe_dir));
}

absl::StatusOr<std::string> EndpointScript(const Engine& engine, const Serving& serving) {
  std::string hash;
  if (serving.public_port != 0 && engine.name != "postgres") {
    ASSIGN_OR_RETURN(const std::string password, EnsurePausePassword(serving.recipe_dir));
    hash = engine.hash_password(password);
  }
  return absl::StrCat("public_port=", serving.public_port, "\npause_user=", kPauseAccount,
                      "\npause_hash=", process::Quoted(hash), "\n", kEndpointScript);
}

}  // namespace hexad::servers
