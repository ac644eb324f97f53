#include "launcher/servers/local_server.h"

#include <csignal>
#include <utility>

#include "absl/strings/str_cat.h"
#include "launcher/faults.h"
#include "launcher/machine/ports.h"
#include "launcher/mounts.h"
#include "launcher/servers/clones/server_home.h"
#include "launcher/servers/metrics_port.h"
#include "launcher/users/allowed_users.h"
#include "process/machine/run_program.h"
#include "process/status_macros.h"
#include "servers/engines/secret_store.h"
#include "servers/server_filter.h"
#include "servers/settings/init_scripts.h"

namespace hexad::launcher {
namespace {

absl::Status CheckInternalPortFree(const servers::SavedServer& server) {
  const int port = server.spec.server_port();
  if (PortIsFree(port)) return absl::OkStatus();
  return process::Failed(absl::StatusCode::kUnavailable,
                         {absl::StrCat("port ", port, " is in use by ", WhoListensOn(port)),
                          "the server listens on it, behind its endpoint",
                          "move it: " + process::Command({server.spec.engine, server.volume})});
}

servers::ShardPlace LocalShardPlace(const ClusterDir& dir, const control::ShardSpec& shard) {
  servers::ShardPlace place{shard.index, shard.count, shard.group_id, shard.bus_port};
  for (int index = 1; index <= shard.count; ++index) {
    const control::ServerSpec peer =
        LoadServer(dir, shard.VolumeOf(index)).value_or(servers::SavedServer()).spec;
    place.addresses.push_back(
        peer.shard.bus_port == 0 ? "-"
                                 : absl::StrCat("127.0.0.1:", peer.port, "@", peer.shard.bus_port));
  }
  return place;
}

absl::StatusOr<MountSpec> PrepareServerMount(const ClusterDir& dir,
                                             const servers::SavedServer& server,
                                             const std::string& task = servers::Serving().task) {
  ASSIGN_OR_RETURN(const auto found, servers::EngineOf(server));
  const servers::Engine& engine = *found;
  RETURN_IF_ERROR(CheckServerIsHome(dir, server.volume));
  RETURN_IF_ERROR(servers::CheckInstalled(engine, server.spec.program_dirs));
  ASSIGN_OR_RETURN(auto options, servers::SecretStore(dir.secrets_folder(), server.volume)
                                     .Reveal(engine, server.spec.options));
  servers::Serving serving = ServingOf(dir, engine, server);
  serving.options = std::move(options);
  serving.task = task;
  if (task != servers::Serving().task) serving.users_dir.clear();  // it opens no port
  ASSIGN_OR_RETURN(const auto scripts,
                   servers::ReadInitScripts(ConnectionsOf(dir), server.volume, server.spec));
  serving.init_scripts = scripts.All();
  serving.shard = LocalShardPlace(dir, server.spec.shard);
  RETURN_IF_ERROR(servers::PrepareServerDirectories(serving));
  absl::StatusOr<std::string> folder = std::string(servers::kServerFolder);
  if (serving.user.empty()) folder = MountFolder(dir, server.volume);
  if (!folder.ok()) return folder.status();
  ASSIGN_OR_RETURN(const auto command, servers::CommandToServe(engine, serving));
  MountSpec spec{.volume = server.volume, .folder = *folder};
  spec.volume_id = server.spec.volume_id.value();
  spec.hidden = true;
  spec.command = command;
  spec.serves = engine.name;
  spec.use_reserve = server.spec.use_reserve;
  spec.cache = server.spec.cache;
  spec.pauses_syncs = engine.pauses_syncs;
  spec.syncs_on_close = server.spec.shard.exists();
  spec.lineage_file = servers::LineageFile(serving.recipe_dir);
  spec.lease = !dir.record().standbys.empty();
  return spec;
}

}  // namespace

absl::Status CheckServerPortFree(const servers::SavedServer& server) {
  const int port = server.spec.port;
  if (PortIsFree(port)) return absl::OkStatus();
  return process::Failed(
      absl::StatusCode::kUnavailable,
      {absl::StrCat("port ", port, " is in use by ", WhoListensOn(port)), "",
       "choose another one: " +
           process::Command({server.spec.engine, server.volume, "--port", "PORT"})});
}

servers::Serving ServingOf(const ClusterDir& dir, const servers::Engine& engine,
                           const servers::SavedServer& server) {
  servers::Serving serving;
  serving.volume = server.volume;
  serving.user = servers::ServerUser(engine);
  serving.users_dir = UsersDir(dir.folder());
  serving.temporary = dir.temporary_folder(server.volume);
  serving.recipe_dir = dir.server_folder(server.volume) + "/recipe";
  serving.port = server.spec.server_port();
  if (server.spec.endpoint.exists()) serving.replicas = server.spec.endpoint.replicas;
  if (server.spec.endpoint.exists()) serving.public_port = server.spec.port;
  serving.has_pool = server.spec.endpoint.pool;
  serving.program_dirs = server.spec.program_dirs;
  serving.upgrade_version = server.spec.upgrade.version;
  serving.upgrade_lsn = server.spec.upgrade.lsn;
  return serving;
}

absl::StatusOr<ProcessIdentity> SpawnServer(const LocalCluster& local,
                                            const servers::SavedServer& server,
                                            const std::string& candidate) {
  const ClusterDir& dir = local.dir();
  const std::string& volume = server.volume;
  RETURN_IF_ERROR(server.spec.endpoint.exists() ? CheckInternalPortFree(server)
                                                : CheckServerPortFree(server));
  ASSIGN_OR_RETURN(auto spec, PrepareServerMount(dir, server));
  RETURN_IF_ERROR(CheckMayMount(local, spec));
  ASSIGN_OR_RETURN(const auto metrics_port, AssignMetricsPort(dir, volume));
  spec.metrics_port = metrics_port;
  spec.force = LoadServerRun(dir, volume).backtracked_for == server.spec.run_generation();
  const ServerRun run{.candidate = candidate, .generation = server.spec.run_generation()};
  RETURN_IF_ERROR(SaveServerRun(dir, volume, run));
  ASSIGN_OR_RETURN(const auto command, MountCommand(local, spec));
  ASSIGN_OR_RETURN(const servers::Engine* engine, servers::EngineOf(server));
  ASSIGN_OR_RETURN(const auto filter,
                   servers::ServerFilter::Prepare(ServingOf(dir, *engine, server)));
  auto mount = Spawn(
      {command, dir.log_file(volume), EnvironmentOf(local, volume), dir.folder(), filter.After()});
  if (!mount.ok()) return mount;
  mount->writes_to = volume;
  if (absl::Status kept = dir.Remember(volume, *mount); !kept.ok()) {
    Signal(*mount, SIGKILL).IgnoreError();  // it may have exited
    return kept;
  }
  return mount;
}

absl::Status RunRecipeTask(const LocalCluster& local, const servers::SavedServer& server,
                           const std::string& task) {
  ASSIGN_OR_RETURN(MountSpec spec, PrepareServerMount(local.dir(), server, task));
  spec.lease = false;
  spec.force = true;  // the nodes may still count a server that was killed
  spec.use_reserve = true;
  spec.log_level = "warn";
  RETURN_IF_ERROR(CheckMayMount(local, spec));
  ASSIGN_OR_RETURN(auto command, MountCommand(local, spec));
  command.insert(command.begin(), {"/usr/bin/env", UsersDirSetting(local.dir().folder())});
  const process::ProgramResult result = process::RunProgram(command);
  if (result.ok) return absl::OkStatus();
  const servers::Engine& engine = *servers::FindEngine(spec.serves);
  RETURN_IF_ERROR(servers::RecipeRefusal(engine, ServingOf(local.dir(), engine, server)));
  return process::Failed(
      absl::StatusCode::kFailedPrecondition,
      {"its recipe failed", result.text.substr(result.text.rfind('\n') + 1), ""});
}

}  // namespace hexad::launcher
