#include "launcher/servers/endpoint/pausing.h"

#include <csignal>
#include <filesystem>
#include <fstream>

#include "absl/strings/str_cat.h"
#include "launcher/machine/runner_name.h"
#include "launcher/server_files.h"
#include "launcher/servers/guard_checks.h"
#include "launcher/servers/replicas/primary_access.h"
#include "launcher/servers/server_specs.h"
#include "process/status_macros.h"
#include "process/write_file.h"
#include "servers/checks/pause_check.h"
#include "servers/endpoint/link.h"
#include "servers/engines/pause_login.h"
#include "servers/supervisor_core.h"

namespace hexad::launcher {
namespace {

process::Wait WaitForPauseOrWake(const LocalCluster& local, const std::string& volume) {
  return {"the server of volume " + volume + " to finish pausing or waking",
          servers::SupervisorCore::kStopTimeout + 3 * servers::SupervisorCore::kFlushTimeout,
          process::Command({"logs", volume}), local.options().interrupted};
}

absl::Status RemovePauseMarker(const ClusterDir& dir, const std::string& volume) {
  std::error_code error;
  std::filesystem::remove(PauseMarker(dir, volume), error);
  return absl::ErrnoToStatus(error.value(), "cannot remove " + PauseMarker(dir, volume));
}

absl::Status WriteResumeFile(const ClusterDir& dir, const std::string& volume) {
  uint64_t epoch = 0;
  if (!(std::ifstream(EpochFile(dir, volume)) >> epoch)) return absl::OkStatus();
  return process::WriteFileAtomically(ResumeFile(dir, volume),
                                      absl::StrCat(epoch + 1, " ", EpochFile(dir, volume), "\n"));
}

absl::Status CheckLocalServerMayPause(const ClusterDir& dir, const servers::SavedServer& server,
                                      pid_t pid, Duration unused_for) {
  servers::IdleServer idle{.engine = server.spec.engine,
                           .volume = server.volume,
                           .pid = pid,
                           .unused_for = unused_for,
                           .local_readers = ReadersIn(&dir)};
  const std::string recipe_dir = dir.server_folder(server.volume) + "/recipe";
  std::string timeline;
  std::ifstream(recipe_dir + "/lineage") >> timeline >> std::boolalpha >> idle.is_clone;
  if (const auto own = servers::ReadPausePassword(recipe_dir); own.ok()) {
    idle.logins.push_back(
        {.port = server.spec.server_port(), .user = servers::kPauseAccount, .password = *own});
  }
  ASSIGN_OR_RETURN(idle.logins.emplace_back(), LocalPrimaryAccess(dir, server));
  return servers::CheckMayPause(ConnectionsOf(dir), idle);
}

// Returns once the endpoint has closed the volume's ports, and will start nothing for it.
// REQUIRES: its saved spec is stopped.
absl::Status AwaitEndpointRelease(const LocalCluster& local, const std::string& volume) {
  const ClusterDir& dir = local.dir();
  const absl::Status released =
      process::WaitUntil(WaitForPauseOrWake(local, volume), [&]() -> absl::StatusOr<bool> {
        const auto process = dir.Remembered(kEndpoint);
        if (!process || absl::IsNotFound(Signal(*process, SIGCONT))) return true;
        const auto report = endpoint::QueryEndpoint(dir.folder(), volume);
        return report && !report->is_known;
      });
  return released.ok() ? RemovePauseMarker(dir, volume) : released;
}

}  // namespace

std::string ResumeFile(const ClusterDir& dir, const std::string& volume) {
  return dir.server_folder(volume) + "/recipe/resume";
}

process::FileLock AwakeLock(const ClusterDir& dir, const std::string& volume) {
  return process::FileLock(dir.server_folder(volume) + "/awake.lock");
}

absl::Status PreventPause(const LocalCluster& local, const std::string& volume,
                          process::FileLock& awake) {
  return process::WaitUntil(WaitForPauseOrWake(local, volume), [&] { return awake.TryShare(); });
}

absl::Status WakeServer(const LocalCluster& local, const std::string& volume,
                        process::FileLock& awake) {
  const ClusterDir& dir = local.dir();
  // A command and the endpoint may race.
  process::FileLock starting(dir.server_folder(volume) + "/wake.lock");
  const process::Wait wait = WaitForPauseOrWake(local, volume);
  absl::Status done = PreventPause(local, volume, awake);
  if (done.ok()) done = process::WaitUntil(wait, [&] { return starting.TryAcquire(); });
  if (!done.ok()) return done;
  done = EnsureSupervisors(local, volume);
  // Last, so that a failed wake is repeated. One supervisor of the primary is enough to serve.
  if (done.ok() || !LoadReports(dir, volume).empty()) done.Update(RemovePauseMarker(dir, volume));
  return done;
}

absl::StatusOr<PauseOutcome> PauseServer(const LocalCluster& local, const std::string& volume,
                                         pid_t pid, Duration unused_for) {
  const ClusterDir& dir = local.dir();
  process::FileLock lock = AwakeLock(dir, volume);
  ASSIGN_OR_RETURN(const bool is_locked, lock.TryAcquire());
  if (!is_locked) return PauseOutcome();
  ASSIGN_OR_RETURN(const auto server, LoadServer(dir, volume));
  if (server.spec.stopped || server.spec.endpoint.pause_after_ms == 0) return PauseOutcome();
  if (!IsPaused(dir, volume)) {
    if (pid == 0) return PauseOutcome();
    const absl::Status objection = CheckLocalServerMayPause(dir, server, pid, unused_for);
    if (!objection.ok()) return PauseOutcome{.objection = objection};
  }
  absl::Status done = process::WriteFileAtomically(PauseMarker(dir, volume), "");
  if (!done.ok()) return done;
  const auto stop = BeginStop(local, {volume});
  done = stop.ok() ? AwaitStop(local, *stop) : stop.status();
  if (done.ok() && !stop->mounts.empty()) done = WriteResumeFile(dir, volume);
  if (!done.ok()) return done;
  return PauseOutcome{.is_paused = true};
}

absl::StatusOr<PendingStop> CommitStop(const LocalCluster& local, servers::SavedServer& server) {
  const bool has_endpoint =
      LoadServer(local.dir(), server.volume).value_or(server).spec.endpoint.exists();
  auto stop = BeginStop(local, {server.volume});
  server.spec.stopped = true;
  absl::Status done = CommitServer(local, server);
  if (done.ok()) done = AwaitEndpointRelease(local, server.volume);
  if (!done.ok()) return done;
  if (!stop.ok() || !has_endpoint) return stop;
  auto later = BeginStop(local, {server.volume});
  if (later.ok() && later->mounts.empty()) later->mounts = stop->mounts;
  return later;
}

}  // namespace hexad::launcher
