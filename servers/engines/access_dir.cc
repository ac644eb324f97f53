#include "servers/engines/access_dir.h"

#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>

#include "absl/strings/escaping.h"
#include "process/read_file.h"
#include "process/write_file.h"
#include "servers/engines/password_hash.h"

namespace hexad::servers {
namespace {

// Gives the group of `user` these permissions. Without a user, the file stays private.
absl::Status ShareWithServer(const std::string& path, const std::string& user, mode_t mode) {
  if (user.empty()) return absl::OkStatus();
  const passwd* entry = getpwnam(user.c_str());
  if (entry == nullptr) return absl::NotFoundError("there is no user " + user);
  if (chown(path.c_str(), geteuid(), entry->pw_gid) == 0 && chmod(path.c_str(), mode) == 0) {
    return absl::OkStatus();
  }
  return absl::ErrnoToStatus(errno, "cannot share " + path + " with user " + user);
}

}  // namespace

absl::StatusOr<std::string> AccessDir::Create(const std::string& pem) const {
  std::error_code error;
  std::filesystem::remove_all(path(), error);
  if (error) return absl::ErrnoToStatus(error.value(), "cannot remove " + path());
  if (mkdir(path().c_str(), 0700) != 0)
    return absl::ErrnoToStatus(errno, "cannot create " + path());
  std::string token = absl::BytesToHexString(SecureRandomBytes(16));
  absl::Status status = ShareWithServer(path(), user_, 0750);
  if (status.ok()) status = InstallCertificate(pem);
  if (status.ok()) status = MarkLoaded(pem);
  if (status.ok()) status = process::WriteFileAtomically(recipe_dir_ + "/token", token, 0600);
  if (!status.ok()) return status;
  return token;
}

absl::StatusOr<std::string> AccessDir::ReadToken() const {
  return hexad::process::ReadFile(recipe_dir_ + "/token");
}

absl::Status AccessDir::InstallCertificate(const std::string& pem) const {
  const auto share = [&](const std::string& draft) { return ShareWithServer(draft, user_, 0640); };
  return process::WriteFileAtomically(path() + "/tls.pem", pem, {.mode = 0600, .prepare = share});
}

absl::Status AccessDir::MarkLoaded(const std::string& pem) const {
  return process::WriteFileAtomically(recipe_dir_ + "/certificate", pem, 0600);
}

bool AccessDir::IsLoaded(const std::string& pem) const {
  return hexad::process::ReadFile(recipe_dir_ + "/certificate").value_or("") == pem;
}

}  // namespace hexad::servers
