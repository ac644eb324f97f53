#include "launcher/servers/clones/client_files.h"

#include <filesystem>

#include "absl/strings/str_cat.h"
#include "process/read_file.h"
#include "process/status_macros.h"
#include "process/write_file.h"
#include "servers/engines/password_hash.h"
#include "servers/engines/server_secrets.h"

namespace hexad::launcher {

absl::StatusOr<std::string> WriteClientFiles(const ClusterDir& dir,
                                             const servers::SavedServer& clone) {
  ASSIGN_OR_RETURN(const std::string shared, servers::ReadServerPassword(dir.folder()));
  ASSIGN_OR_RETURN(const std::string authority, process::ReadFile(dir.folder() + "/ca.crt"));
  const control::ShardSpec& shard = clone.spec.shard;
  const std::string password =
      servers::ClonePassword(shared, shard.exists() ? shard.group : clone.volume,
                             clone.spec.clone_id) +
      "\n";
  std::string pgpass;
  for (const int port : clone.spec.PublicPorts())
    absl::StrAppend(&pgpass, "*:", port, ":*:postgres:", password);
  const std::string path = absl::StrCat(dir.folder(), "/clones/", clone.volume);
  std::error_code error;
  std::filesystem::create_directories(path, error);
  if (error) return absl::ErrnoToStatus(error.value(), "cannot create " + path);
  RETURN_IF_ERROR(process::WriteFileAtomically(path + "/ca.crt", authority));
  RETURN_IF_ERROR(process::WriteFileAtomically(path + "/password", password, 0600));
  RETURN_IF_ERROR(process::WriteFileAtomically(path + "/pgpass", pgpass, 0600));
  return absl::StrCat(dir.shown(), "/clones/", clone.volume);
}

absl::Status RemoveClientFiles(const ClusterDir& dir, const std::string& volume) {
  const std::string path = absl::StrCat(dir.folder(), "/clones/", volume);
  std::error_code error;
  std::filesystem::remove_all(path, error);
  return absl::ErrnoToStatus(error.value(), "cannot delete " + path);
}

absl::Status RemoveStaleClientFiles(const ClusterDir& dir,
                                    const std::map<std::string, control::ServerSpec>& servers) {
  namespace fs = std::filesystem;
  // Newer ones may be of a concurrent command.
  const auto written_before = fs::file_time_type::clock::now() - std::chrono::hours(1);
  std::error_code absent;
  for (fs::directory_iterator at(dir.folder() + "/clones", absent), end; !absent && at != end;
       at.increment(absent)) {
    const std::string volume = at->path().filename();
    if (!servers.contains(volume) && at->last_write_time(absent) < written_before)
      RETURN_IF_ERROR(RemoveClientFiles(dir, volume));
  }
  return absl::OkStatus();
}

}  // namespace hexad::launcher
