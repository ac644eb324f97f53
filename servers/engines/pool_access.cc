#include "servers/engines/pool_access.h"

#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "process/messages/explain.h"
#include "process/read_file.h"
#include "process/status_macros.h"
#include "process/write_file.h"
#include "servers/engines/password_hash.h"
#include "servers/engines/scripts.h"
#include "servers/engines/server_secrets.h"

namespace hexad::servers {
namespace {

std::string PoolPasswordFile(const std::string& recipe_dir) {
  return recipe_dir + "/pool-password";
}

absl::StatusOr<std::string> EnsurePoolPassword(const std::string& recipe_dir,
                                               const std::string& secrets_dir) {
  auto password = ReadPoolPassword(recipe_dir, secrets_dir);
  if (!secrets_dir.empty() || !absl::IsNotFound(password.status())) return password;
  password = absl::BytesToHexString(SecureRandomBytes(16));
  RETURN_IF_ERROR(process::WriteFileAtomically(PoolPasswordFile(recipe_dir), *password, 0600));
  return password;
}

// A pool logs in with the SCRAM keys that its clients gave it, and those depend on the salt. So the
// salt must survive a restart, on any host.
absl::StatusOr<std::string> HashWithClusterSalt(const std::string& secrets_dir) {
  constexpr size_t kSaltBytes = 16;
  ASSIGN_OR_RETURN(const auto password, ReadServerPassword(secrets_dir));
  ASSIGN_OR_RETURN(const auto authority, hexad::process::ReadFile(secrets_dir + "/ca.crt"));
  return SaltedHashForPostgres(password, Sha256Of(authority).substr(0, kSaltBytes));
}

}  // namespace

absl::StatusOr<std::string> ReadPoolPassword(const std::string& recipe_dir,
                                             const std::string& secrets_dir) {
  if (secrets_dir.empty()) return hexad::process::ReadFile(PoolPasswordFile(recipe_dir));
  ASSIGN_OR_RETURN(const auto password, ReadServerPassword(secrets_dir));
  return absl::BytesToHexString(Sha256Of(absl::StrCat(kPoolRole, " ", password)));
}

PoolRules ReadPoolRules(const std::string& recipe_dir) {
  const std::string text = hexad::process::ReadFile(recipe_dir + "/pool-rules").value_or("");
  std::pair<std::string, std::string> parts = absl::StrSplit(text, absl::MaxSplits('\n', 1));
  if (parts.first.find_first_not_of("0123456789abcdef") != std::string::npos) return {};
  return {std::move(parts.first), std::move(parts.second)};
}

absl::StatusOr<std::string> PoolScript(const std::string& recipe_dir,
                                       const std::string& secrets_dir) {
  std::string script = absl::StrCat("pool_role=", kPoolRole, "\n");
  ASSIGN_OR_RETURN(const auto password, EnsurePoolPassword(recipe_dir, secrets_dir));
  absl::StrAppend(&script, "pool_hash=", process::Quoted(HashForPostgres(password)),
                  "\nhba_checksum=", process::Quoted(kHbaChecksumSql), "\n", kPoolScript);
  if (secrets_dir.empty()) return script;
  ASSIGN_OR_RETURN(const auto hash, HashWithClusterSalt(secrets_dir));
  return absl::StrCat(script, "password_hash=", process::Quoted(hash), "\n");
}

std::string NoPoolScript() { return absl::StrCat("pool_role=", kPoolRole, "\n", kNoPoolScript); }

}  // namespace hexad::servers
