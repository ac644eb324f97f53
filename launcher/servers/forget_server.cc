#include "launcher/servers/forget_server.h"

#include <algorithm>
#include <csignal>
#include <filesystem>
#include <string>
#include <string_view>
#include <utility>

#include "control/servers/retired_ports.h"
#include "control/servers/server_wait.h"
#include "launcher/servers/clones/client_files.h"
#include "launcher/servers/endpoint/pausing.h"
#include "launcher/servers/local_supervisors.h"
#include "launcher/servers/server_specs.h"
#include "process/status_macros.h"
#include "servers/engines/secret_store.h"

namespace hexad::launcher {
namespace {

absl::StatusOr<PendingStop> BeginLastStop(Launcher& launcher, const std::string& volume) {
  ASSIGN_OR_RETURN(const auto lock, launcher.Lock());
  RETURN_IF_ERROR(MigrateServers(launcher));
  auto server = LoadServer(launcher.dir(), volume);
  if (server.ok() && server->spec.endpoint.exists()) return CommitStop(launcher, *server);
  return BeginStop(launcher, {volume});
}

absl::Status ForgetLocalServer(Launcher& launcher, const std::string& volume) {
  const auto stop = BeginLastStop(launcher, volume);
  const ClusterDir& dir = launcher.dir();
  RETURN_IF_ERROR(stop.status());
  // A clean shutdown would wait for a quorum that is gone. If the signal fails, AwaitStop escalates.
  for (const Mount& mount : stop->mounts) Signal(mount.process, SIGKILL).IgnoreError();
  absl::Status done = AwaitStop(launcher, *stop);
  const control::ServerSpec spec = LoadServer(dir, volume).value_or(SavedServer()).spec;
  if (done.ok()) done = control::RetirePorts(launcher.cluster(), volume, spec);
  if (done.ok()) done = control::ServerRegister(launcher.cluster(), volume).Remove();
  if (done.ok()) done = SecretStore(dir.secrets_folder(), volume).Remove();
  if (!done.ok()) return done;
  RETURN_IF_ERROR(RemoveFilesOfVolume(dir, volume));
  std::error_code error;  // last, so that StartServers finishes an interrupted drop
  std::filesystem::remove_all(dir.server_folder(volume), error);
  return absl::ErrnoToStatus(error.value(), "cannot delete " + dir.server_folder(volume));
}

absl::Status ForgetServerOnHosts(Launcher& launcher, const SavedServer& leftover) {
  const control::Cluster cluster = launcher.cluster();
  RETURN_IF_ERROR(RemoveClientFiles(launcher.dir(), leftover.volume));
  RETURN_IF_ERROR(control::RetirePorts(cluster, leftover.volume, leftover.spec));
  RETURN_IF_ERROR(control::ServerRegister(cluster, leftover.volume).Remove(leftover.spec));
  return control::AwaitServerRemoved(cluster, leftover.volume);
}

}  // namespace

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

absl::Status ForgetServer(Launcher& launcher, const SavedServer& leftover) {
  return launcher.record().on_hosts() ? ForgetServerOnHosts(launcher, leftover)
                                      : ForgetLocalServer(launcher, leftover.volume);
}

}  // namespace hexad::launcher
