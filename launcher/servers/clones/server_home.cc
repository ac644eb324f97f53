#include "launcher/servers/clones/server_home.h"

#include <filesystem>

#include "launcher/local_cluster.h"
#include "launcher/machine/directory_identity.h"
#include "process/read_file.h"
#include "process/status_macros.h"
#include "process/write_file.h"

namespace hexad::launcher {
namespace {

std::string ServerHomeFile(const ClusterDir& dir, const std::string& volume) {
  return dir.server_folder(volume) + "/home";
}

// Unlike the cluster's own directory, it keeps its inode when the cluster's entries are moved one by one.
std::string ServerPart(const ClusterDir& dir, const std::string& volume) {
  return std::filesystem::path(dir.server_folder(volume)).lexically_relative(dir.folder());
}

}  // namespace

absl::Status WriteServerHome(const ClusterDir& dir, const std::string& volume) {
  ASSIGN_OR_RETURN(const auto place, PlaceOfDirectory(dir.folder(), ServerPart(dir, volume)));
  const std::string file = ServerHomeFile(dir, volume);
  if (process::ReadFile(file).value_or("") == place) return absl::OkStatus();
  return process::WriteFileAtomically(file, place);
}

absl::StatusOr<bool> IsServerCopied(const ClusterDir& dir, const std::string& volume) {
  const auto home = process::ReadFile(ServerHomeFile(dir, volume));
  if (absl::IsNotFound(home.status())) return false;
  RETURN_IF_ERROR(home.status());
  const std::string part = ServerPart(dir, volume);
  ASSIGN_OR_RETURN(const std::string place, PlaceOfDirectory(dir.folder(), part));
  return IsCopiedDirectory(*home, place, part);
}

absl::Status RecordServerHome(const ClusterDir& dir, const std::string& volume) {
  const absl::Status found = process::ReadFile(ServerHomeFile(dir, volume)).status();
  return absl::IsNotFound(found) ? WriteServerHome(dir, volume) : found;
}

absl::Status CheckServerIsHome(const ClusterDir& dir, const std::string& volume) {
  ASSIGN_OR_RETURN(const bool is_copy, IsServerCopied(dir, volume));
  if (!is_copy) return absl::OkStatus();
  return process::Failed(absl::StatusCode::kFailedPrecondition,
                         {"the server of volume " + volume + " is not detached yet",
                          dir.shown() + " is a copy", process::Command({"up"})});
}

}  // namespace hexad::launcher
