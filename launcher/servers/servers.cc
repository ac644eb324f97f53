#include "launcher/servers/servers.h"

#include <map>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "control/time_travel.h"
#include "control/upgrade.h"
#include "control/volume_policy.h"
#include "control/volume_role.h"
#include "launcher/machine/runner_name.h"
#include "launcher/mounts.h"
#include "launcher/server_status.h"
#include "launcher/servers/hosts/commands.h"
#include "launcher/servers/leftovers.h"
#include "launcher/servers/local_server.h"
#include "launcher/servers/local_supervisors.h"
#include "launcher/servers/replicas/local_replicas.h"
#include "launcher/servers/server_ports.h"
#include "launcher/servers/server_specs.h"
#include "launcher/servers/site_control.h"
#include "launcher/time_travel.h"
#include "launcher/volumes.h"
#include "process/status_macros.h"
#include "servers/engines/superuser.h"

namespace hexad::launcher {
namespace {

template <class Function>
auto WithClusterLock(Launcher& launcher, const Function& function) -> decltype(function()) {
  ASSIGN_OR_RETURN(const auto lock, launcher.Lock());
  return function();
}

absl::Status CheckLocalPaths(const servers::ServerRequest& request) {
  const std::string& directory = request.program_dir;
  const servers::Engine& engine = *servers::FindEngine(request.engine);
  if (directory.empty() || directory == servers::kDefaultPrograms) return absl::OkStatus();
  if (directory.find_first_of("\n\"\\") != std::string::npos)
    return process::WrongUsage(
        {"--bin has a line break, a double quote or a backslash", "", "rename that directory"});
  if (!engine.ProgramIn(directory).empty()) return absl::OkStatus();
  return process::WrongUsage(
      {absl::StrCat(directory, " has no ", engine.title, " server"), "",
       "give --bin the directory of " + engine.program.substr(engine.program.rfind('/') + 1)});
}

absl::Status CheckPathsOnHosts(const servers::ServerRequest& request) {
  if (!request.cache.directory.empty()) {
    return process::Refused({"--cache-dir does not apply to a cluster on hosts",
                             "each host chooses its own directory",
                             "set CACHE_DIR in /etc/default/hexad on the hosts"});
  }
  if (request.program_dir.empty()) return absl::OkStatus();
  return process::Refused(
      {"--bin does not apply to a server on hosts",
       "hosts take their programs' paths only from their bundles",
       process::Command({"init", "--bin", request.engine + "=" + request.program_dir}) +
           ", and join each host"});
}

absl::StatusOr<servers::RunningServer> DescribeLocalServer(const ClusterDir& dir,
                                                           const servers::SavedServer& server) {
  ASSIGN_OR_RETURN(const servers::Engine* engine, servers::EngineOf(server));
  const std::string recipe_dir = ServingOf(dir, *engine, server).recipe_dir;
  const bool imported = servers::ServesImportedData(recipe_dir);
  return servers::RunningServer{
      .volume = server.volume,
      .spec = server.spec,
      .address = server.address(),
      .connect = servers::ConnectAsSuperuser(*engine, recipe_dir, server.spec.port) +
                 (imported ? engine->password_flag : ""),
      .is_imported = imported,
      .url = servers::UrlAsSuperuser(*engine, recipe_dir, server.spec.port)};
}

// Returns whether the server should run.
absl::StatusOr<bool> ResumeServer(Launcher& launcher, const std::string& volume) {
  ASSIGN_OR_RETURN(auto server, SyncServer(launcher, volume));
  if (server.spec.stopped) return false;
  absl::Status done;
  // Of a command that was interrupted, as by a reboot.
  const bool withdraws_upgrade = launcher.StateOf(volume) == ProcessState::kDown &&
                                 !std::exchange(server.spec.upgrade, {}).version.empty();
  if (withdraws_upgrade || IsBackingOff(LocalViewOf(launcher.dir(), server)))
    done = CommitServer(launcher, server);
  done.Update(EnsureProcessesUnlessPaused(launcher, server));
  const bool is_paused = StaysPaused(launcher.dir(), server);
  if (!is_paused) done.Update(CheckNotMountedByUser(launcher.dir(), volume));
  if (!done.ok()) return done;
  return !is_paused;
}

}  // namespace

absl::Status CheckServerRequest(const Launcher& launcher, const servers::ServerRequest& request) {
  RETURN_IF_ERROR(servers::CheckEndpointSupported(request.engine, request.endpoint));
  RETURN_IF_ERROR(launcher.record().on_hosts() ? CheckPathsOnHosts(request)
                                               : CheckLocalPaths(request));
  const auto saved = FindServerSpec(launcher, request.volume);
  if (saved.ok() && servers::AwaitsItsClone(*saved) &&
      absl::IsNotFound(control::FindVolume(launcher.cluster(), request.volume).status())) {
    return process::Refused({"the clone " + request.volume + " is unfinished", "",
                             "repeat the command that began it, or: " +
                                 process::Command({"volume", "drop", request.volume})});
  }
  if (launcher.record().on_hosts()) return absl::OkStatus();
  return control::RequireUserFilter(launcher.cluster(), "cannot serve volume " + request.volume);
}

absl::StatusOr<servers::RunningServer> Serve(Launcher& launcher,
                                             const servers::ServerRequest& request) {
  RETURN_IF_ERROR(PrepareName(launcher, request.volume, servers::AwaitsItsClone).status());
  const auto site = ControlOf(launcher, request.volume);
  servers::RunningServer running;
  // It writes a clone's password files, which must not wait for the replicas.
  const auto describe = [&](const servers::ObservedServer& seen) -> absl::Status {
    ASSIGN_OR_RETURN(running,
                     launcher.record().on_hosts()
                         ? DescribeServerOnHosts(launcher, seen)
                         : DescribeLocalServer(launcher.dir(), {request.volume, seen.view.spec}));
    return absl::OkStatus();
  };
  RETURN_IF_ERROR(Serve(ContextOf(launcher, *site), request, describe).status());
  return running;
}

absl::Status StopServer(Launcher& launcher, const std::string& engine, const std::string& volume) {
  return StopServer(ContextOf(launcher, *ControlOf(launcher, volume)), engine, volume);
}

absl::StatusOr<servers::BacktrackResult> BacktrackWithServer(Launcher& launcher,
                                                             const std::string& volume,
                                                             const v1::Target& target) {
  return BacktrackWithServer(ContextOf(launcher, *ControlOf(launcher, volume)), volume, [&] {
    return launcher.record().on_hosts() ? control::Backtrack(launcher.cluster(), volume, target)
                                        : Backtrack(launcher, volume, target);
  });
}

absl::StatusOr<StartedServers> StartServers(Launcher& launcher) {
  StartedServers result;
  const ProcessNames volumes = ServerNames(launcher.dir());
  if (volumes.empty()) return result;
  ASSIGN_OR_RETURN(const auto cluster, ConnectToNodes(launcher.dir()));
  absl::Status moved = WithClusterLock(launcher, [&] { return LeaveLostPortBlocks(launcher); });
  if (!moved.ok()) launcher.Add(std::move(moved));
  std::map<std::string, std::unique_ptr<LocalControl>> awaited;
  for (const std::string& volume : volumes) {
    const auto entry = cluster->Find(volume);
    const control::ServerSpec spec =
        LoadServer(launcher.dir(), volume).value_or(servers::SavedServer()).spec;
    if (entry.ok() ? !entry->policy.Owns(spec.volume_id) : absl::IsNotFound(entry.status())) {
      if (const auto gone = ForgetEarlierServer(launcher, volume); !gone.ok())
        launcher.Add(gone.status());
      continue;
    }
    auto site = std::make_unique<LocalControl>(launcher, volume);
    const auto runs = WithClusterLock(launcher, [&] { return ResumeServer(launcher, volume); });
    if (!runs.ok()) launcher.Add(runs.status());
    if (runs.value_or(false)) awaited[volume] = std::move(site);
  }
  for (const auto& [volume, site] : awaited) {
    absl::Status started = servers::AwaitStart(ContextOf(launcher, *site), {volume}).status();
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
    } else if (!site->KeepsMount()) {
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

}  // namespace hexad::launcher
