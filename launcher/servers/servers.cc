#include "launcher/servers/servers.h"

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "control/volume_role.h"
#include "launcher/machine/runner_name.h"
#include "launcher/mounts.h"
#include "launcher/servers/await_server.h"
#include "launcher/servers/endpoint/pausing.h"
#include "launcher/servers/file_lock.h"
#include "launcher/servers/leftovers.h"
#include "launcher/servers/local_supervisors.h"
#include "launcher/servers/options/local_options.h"
#include "launcher/servers/pool/pool.h"
#include "launcher/servers/replicas/local_replicas.h"
#include "launcher/servers/server_ports.h"
#include "launcher/servers/server_process.h"
#include "launcher/servers/server_specs.h"
#include "launcher/starter.h"
#include "launcher/time_travel.h"
#include "launcher/volumes.h"
#include "process/micros_since.h"
#include "process/status_macros.h"
#include "servers/endpoint/link.h"
#include "servers/engines/secret_store.h"
#include "servers/engines/superuser.h"

namespace hexad::launcher {
namespace {

template <class Function>
auto WithClusterLock(Launcher& launcher, const Function& function) -> decltype(function()) {
  ASSIGN_OR_RETURN(const auto lock, launcher.Lock());
  return function();
}

absl::Status CheckNotMountedByUser(const ClusterDir& dir, const std::string& volume) {
  const Mount mount = DescribeMount(dir, volume);
  if (mount.folder.empty() || !mount.serves.empty()) return absl::OkStatus();
  return process::Refused(
      {absl::StrCat("volume ", volume, " is mounted already"),
       absl::StrCat("at ", mount.folder, ", and its server needs exclusive access"),
       process::Command({"umount", volume})});
}

// A new generation ends the backoff, and makes the earlier failure obsolete.
bool IsBackingOff(const ClusterDir& dir, const std::string& volume) {
  return std::ranges::any_of(LoadReports(dir, volume),
                             [](const servers::ServerReport& report) {
                               return report.mount == 0 && !report.failure.what.empty();
                             }) &&
         dir.StateOf(volume) == ProcessState::kDown;
}

absl::StatusOr<SavedServer> PlanServer(const Launcher& launcher, const SavedServer& before,
                                       const ServerRequest& request) {
  const ClusterDir& dir = launcher.dir();
  const control::ServerSpec& old = before.spec;
  ASSIGN_OR_RETURN(auto spec, SpecToStart(old, request));
  SavedServer server{.volume = request.volume, .spec = std::move(spec)};
  ASSIGN_OR_RETURN(const auto engine, EngineOf(server));
  if (!request.program_dir.empty()) PreferPrograms(request.program_dir, server.spec.program_dirs);
  RETURN_IF_ERROR(CheckInstalled(*engine, server.spec.program_dirs));
  if (server.spec.endpoint.pool) {
    RETURN_IF_ERROR(CheckPoolInstalled());
  }
  server.spec.port = request.port.value_or(old.port);
  // Without a quorum, EnsureVolume explains the failure.
  RETURN_IF_ERROR(AssignServerPorts(
      dir, server,
      control::ReadRetiredPorts(launcher.cluster()).value_or(control::RetiredPorts())));
  absl::Status usable = CheckNotMountedByUser(dir, request.volume);
  if (old.stopped)
    usable.Update(CheckMayMount(
        launcher, {.volume = request.volume, .folder = kServerFolder, .hidden = true}));
  if (old.stopped || server.spec.port != old.port) usable.Update(CheckServerPortFree(server));
  if (!usable.ok()) return usable;
  ASSIGN_OR_RETURN(auto options, SecretStore(dir.secrets_folder(), request.volume)
                                     .Merge(*engine, old.options, request.options));
  server.spec.options = std::move(options);
  return server;
}

// The server's mount is private, so its files are reached through the mount's process.
bool RepeatsOverriddenOption(const ClusterDir& dir, const SavedServer& before,
                             const ServerRequest& request) {
  if (before.spec.options.empty()) return false;
  const Mount mount = DescribeMount(dir, request.volume);
  if (mount.state == ProcessState::kPaused) return !request.options.set.empty();
  return MayBeOverridden(*FindEngine(request.engine), request.options.set,
                         absl::StrCat("/proc/", mount.process.pid, "/root", mount.folder));
}

absl::Status CommitRepeatedOptions(Launcher& launcher, SavedServer& server,
                                   const std::vector<std::string>& words) {
  const Engine& engine = *FindEngine(server.spec.engine);
  const std::string recipe_dir = ServingOf(launcher.dir(), engine, server).recipe_dir;
  absl::Status done = RepeatOptions(engine, words, recipe_dir);
  if (done.ok()) done = CommitServer(launcher, server);
  if (!done.ok()) done.Update(RepeatOptions(engine, {}, recipe_dir));
  return done;
}

// Starts whichever of its supervisors and its endpoint does not run.
absl::Status EnsureProcesses(const Launcher& launcher, const SavedServer& server, FileLock& awake) {
  std::error_code absent;  // a command shows the warnings of a full start
  std::filesystem::remove(ResumeFile(launcher.dir(), server.volume), absent);
  absl::Status done = WakeServer(launcher, server.volume, awake);
  if (server.spec.endpoint.exists()) done.Update(StartEndpoint(launcher, server.volume));
  return done;
}

bool StaysPaused(const ClusterDir& dir, const SavedServer& server) {
  return server.spec.endpoint.pause_after_ms > 0 && IsPaused(dir, server.volume);
}

absl::Status EnsureProcessesUnlessPaused(const Launcher& launcher, const SavedServer& server) {
  FileLock awake = AwakeLock(launcher.dir(), server.volume);
  return StaysPaused(launcher.dir(), server) ? StartEndpoint(launcher, server.volume)
                                             : EnsureProcesses(launcher, server, awake);
}

struct ServerChange {
  control::ServerSpec before;
  SavedServer after;
  bool has_new_settings = false;
};

absl::StatusOr<ServerChange> RequestServer(Launcher& launcher, const ServerRequest& request,
                                           FileLock& awake) {
  const std::string& volume = request.volume;
  ASSIGN_OR_RETURN(const auto cluster, ConnectToNodes(launcher.dir()));
  auto before = SyncServer(launcher, volume);
  if (absl::IsNotFound(before.status())) {
    before = SavedServer{.volume = volume, .spec = {.engine = request.engine}};
  }
  if (!before.ok()) return before.status();
  ASSIGN_OR_RETURN(auto after, PlanServer(launcher, *before, request));
  compute::CreateOptions pages;
  pages.page_size = kServerPageSize;
  absl::Status done = EnsureVolume(launcher, *cluster, volume, pages);
  if (!done.ok()) return done;
  ASSIGN_OR_RETURN(const compute::VolumeEntry entry, cluster->Find(volume));
  RETURN_IF_ERROR(BindServer(entry, before->spec, after.spec));
  const bool differs = after.spec != before->spec;
  const bool repeats = RepeatsOverriddenOption(launcher.dir(), *before, request);
  const bool restarts = request.restart || IsBackingOff(launcher.dir(), volume);
  if (repeats || after.spec.options != before->spec.options) {
    const std::vector<std::string> repeated =
        repeats ? request.options.set : std::vector<std::string>();
    ASSIGN_OR_RETURN(const bool is_committed,
                     TryLocalOptions(launcher, before->spec, after, {repeated, restarts}));
    if (!is_committed)
      done = repeats ? CommitRepeatedOptions(launcher, after, repeated)
                     : CommitServer(launcher, after);
  } else if (restarts) {
    done = CommitServer(launcher, after);
  } else if (differs) {
    SkipRestartIfPossible(before->spec, after.spec);
    done = CommitServer(launcher, after);
  } else if (!before->error.what.empty()) {
    done = SaveServer(launcher.dir(), after);
  }
  if (done.ok()) done = EnsureProcesses(launcher, after, awake);
  if (!done.ok()) return done;
  return ServerChange{before->spec, std::move(after), differs};
}

// A replica that fails is no reason to restart the primary. It is retried until the user removes it.
absl::Status AwaitChangedReplicas(const Launcher& launcher, const ServerChange& change) {
  if (change.after.spec.endpoint.replicas < change.before.endpoint.replicas) {
    if (const absl::Status dropped = DropSlotsOfRemovedReplicas(launcher.dir(), change.after);
        !dropped.ok()) {
      launcher.options().say(absl::StrCat(
          "slots of removed replicas may remain until the server restarts: ", dropped.message()));
    }
  }
  return AwaitReplicas(launcher, change.after.volume).status();
}

absl::Status UndoServerChange(Launcher& launcher, const ServerChange& change,
                              const process::Problem& error) {
  const std::string& volume = change.after.volume;
  bool restarts = false;
  const auto stop = WithClusterLock(launcher, [&]() -> absl::StatusOr<PendingStop> {
    ASSIGN_OR_RETURN(const auto current, LoadServer(launcher.dir(), volume));
    if (current.spec != change.after.spec) return PendingStop();  // a later command has decided
    SavedServer restored{.volume = volume, .spec = change.before, .error = error};
    restored.spec.generation = current.spec.generation;
    restarts = !restored.spec.stopped;
    absl::Status done = CommitServer(launcher, restored);
    if (done.ok() && !restarts) done = AwaitEndpointRelease(launcher, volume);
    if (done.ok() && restarts) done = EnsureProcessesUnlessPaused(launcher, restored);
    if (!done.ok()) return done;
    if (restarts) return PendingStop();
    return BeginStop(launcher, {volume});
  });
  if (!stop.ok()) return stop.status();
  if (!restarts) return AwaitStop(launcher, *stop);
  launcher.options().say(
      "the server failed to start with these settings; restoring the previous ones");
  return AwaitServer(launcher, volume);
}

// Returns whether the server should run.
absl::StatusOr<bool> ResumeServer(Launcher& launcher, const std::string& volume) {
  ASSIGN_OR_RETURN(auto server, SyncServer(launcher, volume));
  if (server.spec.stopped) return false;
  absl::Status done;
  // Of a command that was interrupted, as by a reboot.
  const bool withdraws_upgrade = launcher.StateOf(volume) == ProcessState::kDown &&
                                 !std::exchange(server.spec.upgrade, {}).version.empty();
  if (withdraws_upgrade || IsBackingOff(launcher.dir(), volume))
    done = CommitServer(launcher, server);
  done.Update(EnsureProcessesUnlessPaused(launcher, server));
  const bool is_paused = StaysPaused(launcher.dir(), server);
  if (!is_paused) done.Update(CheckNotMountedByUser(launcher.dir(), volume));
  if (!done.ok()) return done;
  return !is_paused;
}

// The new generation stops the server, and the start lock keeps it down.
absl::StatusOr<SavedServer> HoldServerDown(Launcher& launcher, const std::string& volume,
                                           FileLock& hold, FileLock& awake) {
  PendingStop stop;
  auto server = WithClusterLock(launcher, [&]() -> absl::StatusOr<SavedServer> {
    auto synced = SyncServer(launcher, volume);
    if (!synced.ok()) return synced;
    absl::Status done = process::WaitUntil(
        {"another start or backtrack of volume " + volume, process::Millis(10'000),
         process::Command({"status"}), launcher.options().interrupted},
        [&hold] { return hold.TryAcquire(); });
    done.Update(CheckNotMountedByUser(launcher.dir(), volume));
    const Mount mount = DescribeMount(launcher.dir(), volume);
    if (mount.state != ProcessState::kDown) stop.mounts.push_back(mount);
    if (done.ok()) done = EnsureProcesses(launcher, *synced, awake);
    synced->spec.upgrade = {};
    if (done.ok()) done = CommitServer(launcher, *synced);
    if (!done.ok()) return done;
    return synced;
  });
  if (!server.ok()) return server;
  RETURN_IF_ERROR(AwaitStop(launcher, stop));
  return server;
}

}  // namespace

absl::StatusOr<RunningServer> Serve(Launcher& launcher, const ServerRequest& request) {
  RETURN_IF_ERROR(PrepareName(launcher, request.volume, AwaitsItsClone).status());
  const pid_t earlier = DescribeMount(launcher.dir(), request.volume).process.pid;
  FileLock awake = AwakeLock(launcher.dir(), request.volume);
  const auto change =
      WithClusterLock(launcher, [&] { return RequestServer(launcher, request, awake); });
  if (!change.ok()) return change.status();
  absl::Status started = AwaitServer(launcher, request.volume, earlier);
  if (started.ok()) {
    RETURN_IF_ERROR(AwaitChangedReplicas(launcher, *change));
    const SavedServer& server = change->after;
    const Engine& engine = *FindEngine(request.engine);
    const std::string recipe_dir = ServingOf(launcher.dir(), engine, server).recipe_dir;
    const bool imported = ServesImportedData(recipe_dir);
    return RunningServer{.volume = server.volume,
                         .spec = server.spec,
                         .address = server.address(),
                         .connect = ConnectAsSuperuser(engine, recipe_dir, server.spec.port) +
                                    (imported ? engine.password_flag : ""),
                         .is_imported = imported,
                         .url = UrlAsSuperuser(engine, recipe_dir, server.spec.port)};
  }
  // After an interruption or a timeout, the server may still be recovering.
  if (change->has_new_settings && !absl::IsCancelled(started) &&
      !absl::IsDeadlineExceeded(started)) {
    const absl::Status undone = UndoServerChange(launcher, *change, process::ProblemOf(started));
    if (!undone.ok()) launcher.options().say(std::string(undone.message()));
  }
  return started;
}

absl::Status StopServer(Launcher& launcher, const std::string& engine, const std::string& volume) {
  const auto stop = WithClusterLock(launcher, [&]() -> absl::StatusOr<PendingStop> {
    auto server = SyncServer(launcher, volume);
    if (!server.ok() && !absl::IsNotFound(server.status())) return server.status();
    if (!server.ok() || server->spec.engine != engine) {
      return process::Failed(absl::StatusCode::kNotFound,
                             {absl::StrCat("no ", engine, " was started on volume ", volume), "",
                              process::Command({"status"})});
    }
    server->error = {};
    return CommitStop(launcher, *server);
  });
  return stop.ok() ? AwaitStop(launcher, *stop) : stop.status();
}

// References stay, so that the server refuses to start instead of dropping a password.
absl::StatusOr<std::vector<std::string>> SaveStoppedServer(Launcher& launcher,
                                                           const SavedServer& settings) {
  ASSIGN_OR_RETURN(const Engine* engine, EngineOf(settings));
  ASSIGN_OR_RETURN(const auto lock, launcher.Lock());
  const auto known = SyncServer(launcher, settings.volume);
  if (!known.ok() && !absl::IsNotFound(known.status())) return known.status();
  SavedServer server{.volume = settings.volume};
  if (known.ok()) server.spec = known->spec;
  if (!settings.spec.program_dirs.empty()) server.spec.program_dirs = settings.spec.program_dirs;
  RETURN_IF_ERROR(AdoptSettings(settings.spec, server.spec));
  std::vector<std::string>& options = server.spec.options;
  const std::vector<std::string> references = TakeReferences(options);
  ASSIGN_OR_RETURN(
      options,
      SecretStore(launcher.dir().secrets_folder(), server.volume).Conceal(*engine, options));
  options.insert(options.end(), references.begin(), references.end());
  if (!known.ok() || known->spec != server.spec) RETURN_IF_ERROR(CommitServer(launcher, server));
  return std::vector<std::string>();
}

absl::StatusOr<StartedServers> StartServers(Launcher& launcher) {
  StartedServers result;
  const ProcessNames volumes = ServerNames(launcher.dir());
  if (volumes.empty()) return result;
  ASSIGN_OR_RETURN(const auto cluster, ConnectToNodes(launcher.dir()));
  absl::Status moved = WithClusterLock(launcher, [&] { return LeaveLostPortBlocks(launcher); });
  if (!moved.ok()) launcher.Add(std::move(moved));
  std::map<std::string, pid_t> awaited;  // with the earlier mount
  for (const std::string& volume : volumes) {
    const auto entry = cluster->Find(volume);
    const control::ServerSpec spec =
        LoadServer(launcher.dir(), volume).value_or(SavedServer()).spec;
    if (entry.ok() ? !entry->policy.Owns(spec.volume_id) : absl::IsNotFound(entry.status())) {
      if (const auto gone = ForgetEarlierServer(launcher, volume); !gone.ok())
        launcher.Add(gone.status());
      continue;
    }
    const pid_t earlier = DescribeMount(launcher.dir(), volume).process.pid;
    const auto runs = WithClusterLock(launcher, [&] { return ResumeServer(launcher, volume); });
    if (!runs.ok()) launcher.Add(runs.status());
    if (runs.value_or(false)) awaited[volume] = earlier;
  }
  for (const auto& [volume, earlier] : awaited) {
    absl::Status started = AwaitServer(launcher, volume, earlier);
    if (absl::IsCancelled(started)) return started;
    if (const absl::Status role =
            started.ok() ? started : control::CheckPrimary(launcher.cluster(), volume);
        !role.ok()) {
      const process::Problem story = process::ProblemOf(role);
      launcher.options().say(absl::StrCat(story.what, ": ", story.why,
                                          ". Its server stays down.  Next: ", story.next));
    } else if (!started.ok()) {
      launcher.Add(started);
      result.failed.push_back(volume);
    } else if (DescribeMount(launcher.dir(), volume).process.pid != earlier) {
      ++result.count;
    }
    if (!started.ok()) continue;
    absl::Status replicas = AwaitReplicas(launcher, volume).status();
    if (absl::IsCancelled(replicas)) return replicas;
    if (!replicas.ok()) launcher.Add(std::move(replicas));
  }
  return result;
}

absl::Status StartSupervisors(Launcher& launcher) {
  if (launcher.WriterState() == ProcessState::kDown) return absl::OkStatus();  // as after `down`
  absl::Status done = MigrateServers(launcher);
  if (!done.ok()) return done;
  for (const std::string& volume : ServerNames(launcher.dir())) {
    const auto server = LoadServer(launcher.dir(), volume);
    done.Update(server.status());
    if (server.ok() && !server->spec.stopped) {
      done.Update(EnsureProcessesUnlessPaused(launcher, *server));
    }
  }
  return done;
}

absl::Status StopServers(Launcher& launcher) {
  // First, because it starts supervisors.
  RETURN_IF_ERROR(launcher.Stop({kEndpoint}));
  // A supervisor needs the migrated files. A stopped cluster stays usable by its old release.
  if (!MountsOf(launcher.dir()).empty()) {
    RETURN_IF_ERROR(MigrateServers(launcher));
  }
  const auto stop = BeginStop(launcher, ServerNames(launcher.dir()));
  return stop.ok() ? AwaitStop(launcher, *stop) : stop.status();
}

absl::StatusOr<BacktrackResult> BacktrackWithServer(Launcher& launcher, const std::string& volume,
                                                    const v1::Target& target) {
  BacktrackResult result;
  FileLock hold = StartLock(launcher.dir(), volume);
  FileLock awake = AwakeLock(launcher.dir(), volume);
  auto began = std::chrono::steady_clock::now();
  if (const auto known = LoadServer(launcher.dir(), volume); known.ok() && !known->spec.stopped) {
    PauseExpiry(launcher, volume);
    ASSIGN_OR_RETURN(auto server, HoldServerDown(launcher, volume, hold, awake));
    result.address = server.address();
    result.server = std::move(server);
    result.stop_us = process::MicrosSince(began);
  }
  const auto answer = Backtrack(launcher, volume, target);
  absl::Status started;
  if (result.server) {
    began = std::chrono::steady_clock::now();
    ServerRun run = LoadServerRun(launcher.dir(), volume);
    run.backtracked_for = result.server->spec.generation;
    if (answer.ok()) started = SaveServerRun(launcher.dir(), volume, run);
    hold.Release();
    started.Update(AwaitServer(launcher, volume));
    result.start_us = process::MicrosSince(began);
    const auto report = endpoint::QueryEndpoint(launcher.dir().folder(), volume);
    if (report && report->is_known) {
      result.waited = report->waited;
      result.aborted = report->aborted;
    }
  }
  if (!answer.ok()) {
    if (!started.ok()) launcher.options().say(std::string(started.message()));
    return answer.status();
  }
  if (!started.ok()) return NoStartAfterBacktrack(*result.server, answer->newest_left(), started);
  result.volume = *answer;
  if (!result.server) return result;
  const auto replicas = AwaitReplicas(launcher, volume);
  if (!replicas.ok()) launcher.options().say(std::string(replicas.status().message()));
  result.replicas = replicas.value_or(0);
  return result;
}

}  // namespace hexad::launcher
