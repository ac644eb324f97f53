#include "launcher/servers/volume_files.h"

#include <algorithm>
#include <filesystem>
#include <string>
#include <string_view>
#include <utility>

namespace hexad::launcher {

absl::Status RemoveFilesOfVolume(const ClusterDir& dir, const std::string& volume) {
  namespace fs = std::filesystem;
  // A volume with the name of another process was never mounted.
  if (std::ranges::count(AllProcesses(dir.record()), volume) > 0 || volume == kRelay)
    return absl::OkStatus();
  // Its mount, a replica, a snapshot's mount or a supervisor.
  const auto is_unused = [&](const std::string& process) {
    return (process.substr(0, process.find_first_of(".@")) == volume ||
            process.starts_with(SupervisorName(volume, ""))) &&
           dir.StateOf(process) == ProcessState::kDown;
  };
  constexpr std::pair<std::string_view, std::string_view> kPlaces[] = {
      {"logs", ".log"}, {"logs", ".log.1"}, {"temporary", ""}, {"mounts", ""},
      {"pids", ".end"}, {"pids", ".epoch"}, {"pids", ".json"}, {"pids", ".restart"}};
  for (const auto& [part, suffix] : kPlaces) {
    std::error_code absent;
    for (fs::directory_iterator at(fs::path(dir.folder()) / part, absent), end;
         !absent && at != end; at.increment(absent)) {
      const std::string file = at->path().filename();
      if (!file.ends_with(suffix) || !is_unused(file.substr(0, file.size() - suffix.size())))
        continue;
      std::error_code error;
      if (part == "mounts") {
        fs::remove(at->path(), error);  // it stays if anything is mounted or stored there
      } else if (fs::remove_all(at->path(), error); error) {
        return absl::ErrnoToStatus(error.value(), "cannot delete " + at->path().string());
      }
    }
  }
  return absl::OkStatus();
}

}  // namespace hexad::launcher
