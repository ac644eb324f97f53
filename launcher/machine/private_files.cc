#include "launcher/machine/private_files.h"

#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>

#include "absl/strings/str_cat.h"
#include "process/messages/explain.h"

namespace hexad::launcher {
namespace {

// Only the owner can change a mode. What we cannot examine is missing, or reported by its user.
absl::Status RestrictToOwner(const std::string& path) {
  struct stat file = {};
  if (stat(path.c_str(), &file) != 0 || file.st_uid != geteuid()) return absl::OkStatus();
  if ((file.st_mode & 077) == 0 || chmod(path.c_str(), file.st_mode & 07700) == 0) {
    return absl::OkStatus();
  }
  const std::string why = std::strerror(errno);
  return process::Failed(absl::StatusCode::kPermissionDenied,
                         {absl::StrCat("cannot protect ", path, " from other users"), why,
                          absl::StrCat("chmod go= ", process::Quoted(path))});
}

}  // namespace

absl::Status MakeClusterFilesPrivate(const std::string& directory) {
  absl::Status status;
  // Otherwise a node would recreate a lost data/ with the caller's umask.
  const std::string data = directory + "/data";
  if (mkdir(data.c_str(), 0700) != 0 && errno != EEXIST) {
    status = absl::ErrnoToStatus(errno, absl::StrCat("cannot create ", data));
  }
  for (const char* part :
       {"cluster.json", "lock", "data", "logs", "recovery", "secrets", "temporary"}) {
    status.Update(RestrictToOwner(absl::StrCat(directory, "/", part)));
  }
  // A link to another disk is also reachable without passing through data/.
  std::error_code error;
  for (std::filesystem::directory_iterator node(data, error), end; !error && node != end;
       node.increment(error)) {
    if (node->is_symlink(error) && node->is_directory(error)) {
      status.Update(RestrictToOwner(node->path()));
    }
  }
  return status;
}

}  // namespace hexad::launcher
