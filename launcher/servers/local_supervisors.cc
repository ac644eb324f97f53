#include "launcher/servers/local_supervisors.h"

#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>

#include "absl/strings/str_cat.h"
#include "launcher/machine/restart_loop.h"
#include "launcher/server_files.h"
#include "process/machine/file_lock.h"
#include "process/status_macros.h"
#include "process/write_file.h"
#include "servers/engines/engine.h"
#include "servers/supervisor_core.h"

namespace hexad::launcher {
namespace {

// Of a candidate, or of the replica with this index.
absl::Status EnsureSupervisor(const LocalCluster& local, const std::string& volume,
                              const std::string& candidate, int index = 0) {
  const ClusterDir& dir = local.dir();
  const ReplicaId replica{volume, index};
  const std::string name = index == 0 ? SupervisorName(volume, candidate) : replica.supervisor();
  const std::string log = index == 0 ? volume : replica.name();
  // First, so that a supervisor that is still stopping its server gets a successor.
  const std::string marker = RestartMarker(dir, name);
  if (access(marker.c_str(), F_OK) != 0) {
    RETURN_IF_ERROR(process::WriteFileAtomically(marker, ""));
  }
  if (const auto known = dir.Remembered(name)) {
    if (absl::Status resumed = Signal(*known, SIGCONT); !absl::IsNotFound(resumed)) return resumed;
  }
  const std::string role =
      index == 0 ? "--candidate " + candidate : absl::StrCat("--replica ", index);
  const SpawnOptions shell{
      .argv = {"/bin/sh", "-c", "eval \"$HEXAD_LOOP\"", "hexad-restarter"},
      .log_file = dir.log_file(log),
      .environment = {absl::StrCat("HEXAD_LOOP=", kRestartLoopScript),
                      "HEXAD_LOOP_MARKER=" + marker,
                      "HEXAD_LOOP_PROGRAM=" + local.options().bin_dir + "/hexad",
                      absl::StrCat("HEXAD_LOOP_ARGUMENTS=serve ", volume, " ", role),
                      "HEXAD_LOOP_DELAY=0.2", "HEXAD_LOOP_CLUSTER=" + dir.folder()},
      .directory = "/"};
  // Not as our child, which an interrupted command would kill.
  ASSIGN_OR_RETURN(const auto spawned, SpawnTogether({shell}).front());
  const std::string what =
      absl::StrCat("the supervisor of ", index == 0 ? "volume " : "replica ", log);
  const std::string logs = process::Command({"logs", log});
  return process::WaitUntil(
      {what + " to start", process::Millis(20'000), logs, local.options().interrupted},
      [&]() -> absl::StatusOr<bool> {
        const bool gave_up = StateOf(spawned) == ProcessState::kDown;
        if (dir.StateOf(name) != ProcessState::kDown) return true;
        if (!gave_up) return false;
        return process::Failed(absl::StatusCode::kAborted,
                               {what + " exited during startup", local.LastLogLines(log, 3), logs});
      });
}

absl::Status SignalSupervisors(const ClusterDir& dir, const ProcessNames& names,
                               PendingStop& stop) {
  if (names.empty()) return absl::OkStatus();
  for (const std::string& name : names) {
    RETURN_IF_ERROR(DisableRestart(dir, name));
  }
  for (const FolderProcess& found : ProcessesIn(dir.folder())) {
    if (std::ranges::count(names, found.name) == 0) continue;
    stop.supervisors.push_back(found.identity);
    for (const int number : {SIGTERM, SIGCONT}) {
      absl::Status sent = Signal(found.identity, number);
      if (!sent.ok() && !absl::IsNotFound(sent)) return sent;
    }
  }
  return absl::OkStatus();
}

// A supervisor that was killed has left its files. One that a later command has started keeps them.
absl::Status CleanUpReplica(const ClusterDir& dir, const ReplicaId& replica) {
  if (access(ReplicaLockFile(dir, replica).c_str(), F_OK) != 0) return absl::OkStatus();
  process::FileLock lock(ReplicaLockFile(dir, replica));
  const auto locked = lock.TryAcquire();
  return locked.value_or(false) ? RemoveReplicaState(dir, replica) : locked.status();
}

absl::Status EnsureReplicas(const LocalCluster& local, const std::string& volume) {
  const auto server = LoadServer(local.dir(), volume);
  if (!server.ok()) return absl::OkStatus();  // the primary's supervisor reports that
  const int count = server->spec.stopped ? 0 : server->spec.endpoint.replicas;
  std::vector<ReplicaId> surplus = KnownReplicas(local.dir(), volume);
  std::erase_if(surplus, [count](const ReplicaId& replica) { return replica.index <= count; });
  absl::Status done = StopReplicas(local, surplus);
  for (int index = 1; index <= count; ++index) {
    done.Update(EnsureSupervisor(local, volume, "", index));
  }
  return done;
}

}  // namespace

absl::Status StopReplicas(const LocalCluster& local, const std::vector<ReplicaId>& replicas) {
  if (replicas.empty()) return absl::OkStatus();
  PendingStop stop{.replicas = replicas};
  ProcessNames names;
  for (const ReplicaId& replica : replicas) names.push_back(replica.supervisor());
  absl::Status done = SignalSupervisors(local.dir(), names, stop);
  if (done.ok()) done = AwaitStop(local, stop);
  if (!done.ok()) return done;
  for (const ReplicaId& replica : replicas) {
    local.dir().Forget(replica.supervisor());
    unlink(ReplicaLockFile(local.dir(), replica).c_str());  // if it stays, this is repeated
  }
  return done;
}

absl::Status EnsureSupervisors(const LocalCluster& local, const std::string& volume) {
  ProcessNames candidates;
  for (const ComputeRecord& compute : local.record().Computes()) {
    if (local.StateOf(compute.id) == ProcessState::kUp) candidates.push_back(compute.id);
  }
  if (candidates.empty()) candidates.emplace_back(kCompute);
  absl::Status started;
  for (const std::string& id : candidates) started.Update(EnsureSupervisor(local, volume, id));
  started.Update(EnsureReplicas(local, volume));
  return started;
}

absl::StatusOr<PendingStop> BeginStop(const LocalCluster& local, const ProcessNames& volumes) {
  PendingStop stop;
  ProcessNames names;
  for (const std::string& volume : volumes) {
    const Mount mount = DescribeMount(local.dir(), volume);
    if (!mount.serves.empty()) {
      stop.mounts.push_back(mount);
      if (LoadReports(local.dir(), volume).empty()) {
        const absl::Status started = EnsureSupervisors(local, volume);
        if (!started.ok())
          local.options().say(std::string(started.message()));  // AwaitStop kills it
      }
    }
    for (const ComputeRecord& compute : local.record().Computes()) {
      names.push_back(SupervisorName(volume, compute.id));
    }
    for (const ReplicaId& replica : KnownReplicas(local.dir(), volume)) {
      names.push_back(replica.supervisor());
      stop.replicas.push_back(replica);
    }
  }
  RETURN_IF_ERROR(SignalSupervisors(local.dir(), names, stop));
  return stop;
}

absl::Status AwaitStop(const LocalCluster& local, const PendingStop& stop) {
  constexpr process::Millis kTimeout =
      servers::SupervisorCore::kStopTimeout + 2 * servers::SupervisorCore::kFlushTimeout;
  const auto overdue = std::chrono::steady_clock::now() + servers::SupervisorCore::kStopTimeout -
                       process::Millis(1'000);
  std::vector<Mount> running = stop.mounts;
  const auto is_down = [](const ProcessIdentity& one) {
    return StateOf(one) == ProcessState::kDown;
  };
  const process::Wait wait{"database servers to stop", kTimeout, process::Command({"doctor"}),
                           local.options().interrupted};
  absl::Status stopped = process::WaitUntil(wait, [&]() -> absl::StatusOr<bool> {
    const bool have_exited = std::ranges::all_of(stop.supervisors, is_down);
    std::erase_if(running, [&](const Mount& mount) {
      if (!is_down(mount.process)) {
        // Its supervisors died first. If the signal fails too, the wait times out.
        if (have_exited && LoadReports(local.dir(), mount.name).empty()) {
          Signal(mount.process, SIGKILL).IgnoreError();
        }
        return false;
      }
      const servers::Engine* engine = servers::FindEngine(mount.serves);
      local.options().say(absl::StrCat(
          engine == nullptr ? mount.serves : engine->title, " on volume ", mount.name,
          std::chrono::steady_clock::now() < overdue
              ? " stopped"
              : " did not stop in time and was killed; no acknowledged write is lost"));
      return true;
    });
    return have_exited && running.empty();
  });
  for (const ReplicaId& replica : stop.replicas) {
    if (stopped.ok()) stopped = CleanUpReplica(local.dir(), replica);
  }
  return stopped;
}

absl::Status ResumeLockHolder(const ClusterDir& dir, const std::string& lock_file) {
  absl::Status resumed;
  for (const std::string& name : SupervisorNames(dir)) {
    const auto supervisor = dir.Remembered(name);
    if (!supervisor || StateOf(*supervisor) != ProcessState::kPaused) continue;
    if (WorksIn(supervisor->pid, lock_file)) resumed.Update(Signal(*supervisor, SIGCONT));
  }
  return resumed;
}

}  // namespace hexad::launcher
