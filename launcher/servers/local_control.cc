#include "launcher/servers/local_control.h"

#include <csignal>
#include <filesystem>
#include <utility>

#include "absl/strings/str_cat.h"
#include "launcher/machine/runner_name.h"
#include "launcher/mounts.h"
#include "launcher/server_status.h"
#include "launcher/servers/endpoint/pausing.h"
#include "launcher/servers/local_server.h"
#include "launcher/servers/options/local_options.h"
#include "launcher/servers/replicas/local_replicas.h"
#include "launcher/servers/server_ports.h"
#include "launcher/servers/server_specs.h"
#include "launcher/servers/volume_files.h"
#include "launcher/starter.h"
#include "launcher/time_travel.h"
#include "launcher/volumes.h"
#include "process/status_macros.h"
#include "quorum/base/check.h"
#include "servers/endpoint/link.h"
#include "servers/engines/secret_store.h"
#include "servers/pool/pool.h"
#include "servers/settings/retired_ports.h"

namespace hexad::launcher {
namespace {

absl::StatusOr<servers::SavedServer> PlanServer(const Launcher& launcher,
                                                const servers::SavedServer& before,
                                                const servers::ServerRequest& request) {
  const ClusterDir& dir = launcher.dir();
  const control::ServerSpec& old = before.spec;
  ASSIGN_OR_RETURN(auto spec, servers::SpecToStart(old, request));
  servers::SavedServer server{.volume = request.volume, .spec = std::move(spec)};
  ASSIGN_OR_RETURN(const auto engine, servers::EngineOf(server));
  if (!request.program_dir.empty())
    servers::PreferPrograms(request.program_dir, server.spec.program_dirs);
  RETURN_IF_ERROR(servers::CheckInstalled(*engine, server.spec.program_dirs));
  if (server.spec.endpoint.pool) {
    RETURN_IF_ERROR(servers::CheckPoolInstalled());
  }
  server.spec.port = request.port.value_or(old.port);
  // Without a quorum, EnsureVolume explains the failure.
  RETURN_IF_ERROR(AssignServerPorts(
      dir, server,
      servers::ReadRetiredPorts(launcher.cluster()).value_or(servers::RetiredPorts())));
  absl::Status usable = CheckNotMountedByUser(dir, request.volume);
  if (old.stopped)
    usable.Update(CheckMayMount(
        launcher, {.volume = request.volume, .folder = servers::kServerFolder, .hidden = true}));
  if (old.stopped || server.spec.port != old.port) usable.Update(CheckServerPortFree(server));
  if (!usable.ok()) return usable;
  ASSIGN_OR_RETURN(auto options, servers::SecretStore(dir.secrets_folder(), request.volume)
                                     .Merge(*engine, old.options, request.options));
  server.spec.options = std::move(options);
  return server;
}

// The server's mount is private, so its files are reached through the mount's process.
bool RepeatsOverriddenOption(const ClusterDir& dir, const servers::SavedServer& before,
                             const servers::ServerRequest& request) {
  if (before.spec.options.empty()) return false;
  const Mount mount = DescribeMount(dir, request.volume);
  if (mount.state == ProcessState::kPaused) return !request.options.set.empty();
  return servers::MayBeOverridden(*servers::FindEngine(request.engine), request.options.set,
                                  absl::StrCat("/proc/", mount.process.pid, "/root", mount.folder));
}

absl::Status EnsureProcesses(const Launcher& launcher, const servers::SavedServer& server,
                             process::FileLock& awake) {
  std::error_code absent;  // a command shows the warnings of a full start
  std::filesystem::remove(ResumeFile(launcher.dir(), server.volume), absent);
  absl::Status done = WakeServer(launcher, server.volume, awake);
  if (server.spec.endpoint.exists()) done.Update(StartEndpoint(launcher, server.volume));
  return done;
}

absl::Status RepeatInRecipe(const ClusterDir& dir, const servers::SavedServer& server,
                            const std::vector<std::string>& words) {
  ASSIGN_OR_RETURN(const servers::Engine* engine, servers::EngineOf(server));
  return servers::RepeatOptions(*engine, words, ServingOf(dir, *engine, server).recipe_dir);
}

absl::StatusOr<PendingStop> BeginLastStop(Launcher& launcher, const std::string& volume) {
  ASSIGN_OR_RETURN(const auto lock, launcher.Lock());
  RETURN_IF_ERROR(MigrateServers(launcher));
  auto server = LoadServer(launcher.dir(), volume);
  if (server.ok() && server->spec.endpoint.exists()) return CommitStop(launcher, *server);
  return BeginStop(launcher, {volume});
}

}  // namespace

absl::Status CheckNotMountedByUser(const ClusterDir& dir, const std::string& volume) {
  const Mount mount = DescribeMount(dir, volume);
  if (mount.folder.empty() || !mount.serves.empty()) return absl::OkStatus();
  return process::Refused(
      {absl::StrCat("volume ", volume, " is mounted already"),
       absl::StrCat("at ", mount.folder, ", and its server needs exclusive access"),
       process::Command({"umount", volume})});
}

bool StaysPaused(const ClusterDir& dir, const servers::SavedServer& server) {
  return server.spec.endpoint.pause_after_ms > 0 && IsPaused(dir, server.volume);
}

absl::Status EnsureProcessesUnlessPaused(const Launcher& launcher,
                                         const servers::SavedServer& server) {
  process::FileLock awake = AwakeLock(launcher.dir(), server.volume);
  return StaysPaused(launcher.dir(), server) ? StartEndpoint(launcher, server.volume)
                                             : EnsureProcesses(launcher, server, awake);
}

LocalControl::LocalControl(Launcher& launcher, std::string volume)
    : launcher_(launcher),
      volume_(std::move(volume)),
      earlier_mount_(DescribeMount(launcher.dir(), volume_).process.pid),
      awake_(AwakeLock(launcher.dir(), volume_)) {}

bool LocalControl::KeepsMount() const {
  return DescribeMount(launcher_.dir(), volume_).process.pid == earlier_mount_;
}

absl::StatusOr<servers::SavedServer> LocalControl::Read() {
  if (!lock_) {
    ASSIGN_OR_RETURN(lock_, launcher_.Lock());
  }
  ASSIGN_OR_RETURN(read_, SyncServer(launcher_, volume_));
  return read_;
}

absl::StatusOr<servers::ServerPlan> LocalControl::Plan(const servers::ServerRequest& request) {
  ASSIGN_OR_RETURN(lock_, launcher_.Lock());
  ASSIGN_OR_RETURN(const auto cluster, ConnectToNodes(launcher_.dir()));
  auto current = Read();
  if (absl::IsNotFound(current.status()))
    current = servers::SavedServer{volume_, {.engine = request.engine}};
  RETURN_IF_ERROR(current.status());
  ASSIGN_OR_RETURN(servers::SavedServer next, PlanServer(launcher_, *current, request));
  RETURN_IF_ERROR(EnsureServerVolume(launcher_, *cluster, volume_, current->spec, next.spec));
  return servers::ServerPlan{*current, std::move(next),
                             IsBackingOff(LocalViewOf(launcher_.dir(), *current))};
}

absl::StatusOr<bool> LocalControl::TryOptions(const servers::ServerRequest& request, bool restarts,
                                              servers::ServerPlan& plan) {
  const bool repeats = RepeatsOverriddenOption(launcher_.dir(), plan.current, request);
  if (!repeats && plan.next.spec.options == plan.current.spec.options) return true;
  // A pause would take the volume's files away from the trial, which would then blame the options.
  if (plan.current.spec.endpoint.pause_after_ms > 0)
    RETURN_IF_ERROR(PreventPause(launcher_, volume_, awake_));
  const std::vector<std::string> repeated =
      repeats ? request.options.set : std::vector<std::string>();
  ASSIGN_OR_RETURN(const bool is_committed,
                   TryLocalOptions(launcher_, plan.current.spec, plan.next, {repeated, restarts}));
  if (is_committed) plan.current = plan.next;
  repeats_options_ = repeats && !is_committed;
  if (repeats_options_) RETURN_IF_ERROR(RepeatInRecipe(launcher_.dir(), plan.next, repeated));
  return is_committed;
}

absl::Status LocalControl::Apply(servers::SavedServer& server, bool is_changed) {
  std::optional<DirLock> lock = std::exchange(lock_, std::nullopt);
  INVARIANT(lock.has_value());
  if (server.spec.stopped) {
    ASSIGN_OR_RETURN(const PendingStop stop, CommitStop(launcher_, server));
    lock.reset();
    return AwaitStop(launcher_, stop);
  }
  absl::Status saved;
  if (is_changed) {
    saved = CommitServer(launcher_, server);
  } else if (server.error != read_.error) {
    saved = SaveServer(launcher_.dir(), server);
  }
  if (std::exchange(repeats_options_, false) && !saved.ok())
    saved.Update(RepeatInRecipe(launcher_.dir(), server, {}));
  return saved.ok() ? EnsureProcesses(launcher_, server, awake_) : saved;
}

absl::StatusOr<servers::ObservedServer> LocalControl::Observe(
    const servers::SavedServer& /*server*/) {
  ASSIGN_OR_RETURN(const servers::SavedServer latest, LoadServer(launcher_.dir(), volume_));
  ASSIGN_OR_RETURN(const servers::Engine* engine, servers::EngineOf(latest));
  servers::ObservedServer seen{LocalViewOf(launcher_.dir(), latest), latest.address()};
  if (ServesSpec(seen.view)) {
    TryAccess(*engine, latest, seen);
  } else {
    probe_.reset();
  }
  return seen;
}

void LocalControl::TryAccess(const servers::Engine& engine, const servers::SavedServer& server,
                             servers::ObservedServer& seen) {
  using servers::ClientAccess;
  servers::ServerView& view = seen.view;
  if (server.spec.endpoint.exists()) {
    const auto report = endpoint::QueryEndpoint(launcher_.dir().folder(), volume_)
                            .value_or(endpoint::EndpointReport());
    if (report.is_known && !report.is_listening) {
      view.access = ClientAccess::kClosed;
      view.access_problem = report.problem;
      return;
    }
    // While it drains, a pool may still have a transaction on a replica from before a backtrack.
    if (report.draining > 0 || report.writer_generation != server.spec.run_generation()) {
      view.access = ClientAccess::kUnrouted;
      view.access_problem = {absl::StrCat(engine.title, " runs, but not at ", seen.address),
                             "the endpoint does not lead to it",
                             process::Command({"restart", kEndpoint})};
      return;
    }
    seen.waited = report.waited;
    seen.aborted = report.aborted;
  }
  const servers::Serving serving = ServingOf(launcher_.dir(), engine, server);
  if (!probe_) probe_.emplace(engine, serving);
  const auto greeting = probe_->Poll();
  if (greeting) probe_.reset();
  view.access =
      greeting == servers::Greeting::kServes ? ClientAccess::kOpen : ClientAccess::kUnanswered;
  if (view.access != ClientAccess::kOpen) return;
  const bool is_new = view.mount.pid != earlier_mount_;
  if (is_new) seen.news = servers::RecipeNotices(serving.recipe_dir);
  seen.news.push_back(absl::StrCat(engine.title, is_new ? "" : " already", " serves volume ",
                                   volume_, " at ", seen.address, ", pid ", view.mount.pid));
}

// A new generation stops the server, and the start lock keeps it down.
absl::Status LocalControl::Hold(servers::SavedServer& server,
                                absl::FunctionRef<bool(bool)> rewrite) {
  const ClusterDir& dir = launcher_.dir();
  if (LoadServer(dir, volume_).value_or(servers::SavedServer()).spec.stopped) {
    rewrite(false);
    return absl::OkStatus();
  }
  PauseExpiry(launcher_, volume_);
  ASSIGN_OR_RETURN(server, Read());
  process::FileLock hold = StartLock(dir, volume_);
  RETURN_IF_ERROR(process::WaitUntil(
      {"another start or backtrack of volume " + volume_, process::Millis(10'000),
       process::Command({"status"}), launcher_.options().interrupted},
      [&hold] { return hold.TryAcquire(); }));
  RETURN_IF_ERROR(CheckNotMountedByUser(dir, volume_));
  PendingStop stop;
  if (const Mount mount = DescribeMount(dir, volume_); mount.state != ProcessState::kDown)
    stop.mounts.push_back(mount);
  RETURN_IF_ERROR(EnsureProcesses(launcher_, server, awake_));
  server.spec.upgrade = {};
  RETURN_IF_ERROR(CommitServer(launcher_, server));
  lock_.reset();
  RETURN_IF_ERROR(AwaitStop(launcher_, stop));
  if (!rewrite(true)) return absl::OkStatus();
  ServerRun run = LoadServerRun(dir, volume_);
  run.backtracked_for = server.spec.generation;
  return SaveServerRun(dir, volume_, run);
}

absl::StatusOr<int> LocalControl::AwaitReplicas(const servers::SavedServer& server) {
  if (server.spec.endpoint.replicas < read_.spec.endpoint.replicas) {
    if (const auto dropped = DropSlotsOfRemovedReplicas(launcher_.dir(), server); !dropped.ok()) {
      launcher_.options().say(absl::StrCat(
          "slots of removed replicas may remain until the server restarts: ", dropped.message()));
    }
  }
  return launcher::AwaitReplicas(launcher_, volume_);
}

absl::Status LocalControl::Remove(const servers::SavedServer& leftover) {
  ASSIGN_OR_RETURN(const PendingStop stop, BeginLastStop(launcher_, volume_));
  // A clean shutdown would wait for a quorum that is gone. If the signal fails, AwaitStop escalates.
  for (const Mount& mount : stop.mounts) Signal(mount.process, SIGKILL).IgnoreError();
  RETURN_IF_ERROR(AwaitStop(launcher_, stop));
  const ClusterDir& dir = launcher_.dir();
  RETURN_IF_ERROR(servers::RetirePorts(launcher_.cluster(), volume_, leftover.spec));
  RETURN_IF_ERROR(control::ServerRegister(launcher_.cluster(), volume_).Remove());
  RETURN_IF_ERROR(servers::SecretStore(dir.secrets_folder(), volume_).Remove());
  RETURN_IF_ERROR(RemoveFilesOfVolume(dir, volume_));
  std::error_code error;  // last, so that StartServers finishes an interrupted drop
  std::filesystem::remove_all(dir.server_folder(volume_), error);
  return absl::ErrnoToStatus(error.value(), "cannot delete " + dir.server_folder(volume_));
}

}  // namespace hexad::launcher
