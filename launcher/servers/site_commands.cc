#include "launcher/servers/site_commands.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "control/servers/init_scripts.h"
#include "control/upgrade.h"
#include "control/volume_policy.h"
#include "launcher/servers/hosts/commands.h"
#include "launcher/servers/leftovers.h"
#include "launcher/servers/options/branch_logins.h"
#include "launcher/servers/server_process.h"
#include "launcher/servers/server_specs.h"
#include "launcher/volumes.h"
#include "process/status_macros.h"
#include "servers/engines/saved_options.h"
#include "servers/engines/secret_store.h"

namespace hexad::launcher {
namespace {

// With the references to its secrets. A local copy may be older than the register, or not migrated.
absl::StatusOr<control::ServerSpec> CurrentSpec(Launcher& launcher, const std::string& volume) {
  if (launcher.record().on_hosts())
    return control::ServerRegister(launcher.cluster(), volume).Read();
  if (!HasServer(launcher.dir(), volume)) return absl::NotFoundError("it has no server");
  ASSIGN_OR_RETURN(const auto lock, launcher.Lock());
  ASSIGN_OR_RETURN(const SavedServer server, SyncServer(launcher, volume));
  return server.spec;
}

absl::Status CheckLocalPaths(const ServerRequest& request) {
  const std::string& directory = request.program_dir;
  const Engine& engine = *FindEngine(request.engine);
  if (directory.empty() || directory == kDefaultPrograms) return absl::OkStatus();
  if (directory.find_first_of("\n\"\\") != std::string::npos)
    return process::WrongUsage(
        {"--bin has a line break, a double quote or a backslash", "", "rename that directory"});
  if (!engine.ProgramIn(directory).empty()) return absl::OkStatus();
  return process::WrongUsage(
      {absl::StrCat(directory, " has no ", engine.title, " server"), "",
       "give --bin the directory of " + engine.program.substr(engine.program.rfind('/') + 1)});
}

}  // namespace

const SiteCommands& CommandsOf(const Launcher& launcher) {
  static constexpr SiteCommands kLocal{CheckLocalPaths,        Serve, StopServer, SaveStoppedServer,
                                       BacktrackWithServer,
                                       /*stores_secrets=*/true};
  static constexpr SiteCommands kHosts{CheckPathsOnHosts, ServeOnHosts, StopServerOnHosts,
                                       SaveStoppedServerOnHosts, BacktrackOnHosts};
  return launcher.record().on_hosts() ? kHosts : kLocal;
}

absl::Status CheckServerRequest(const Launcher& launcher, const ServerRequest& request) {
  RETURN_IF_ERROR(CheckEndpointSupported(request.engine, request.endpoint));
  RETURN_IF_ERROR(CommandsOf(launcher).check_paths(request));
  const auto saved = FindServerSpec(launcher, request.volume);
  if (saved.ok() && AwaitsItsClone(*saved) &&
      absl::IsNotFound(control::FindVolume(launcher.cluster(), request.volume).status())) {
    return process::Refused({"the clone " + request.volume + " is unfinished", "",
                             "repeat the command that began it, or: " +
                                 process::Command({"volume", "drop", request.volume})});
  }
  for (const auto& [is_used, what] :
       {std::pair(!request.program_dir.empty(), "--bin"),
        std::pair(request.engine == "mysql", "MySQL"),
        std::pair(request.endpoint.pool_size.has_value(), "--pool-size")}) {
    if (is_used) RETURN_IF_ERROR(control::RequireLevel(launcher.cluster(), kBranchesLevel, what));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<std::string>> SaveServerWithScripts(Launcher& launcher,
                                                               SavedServer& server,
                                                               control::InitScripts scripts) {
  compute::VolumeId& id = server.spec.volume_id;
  if (id == compute::VolumeId()) {
    ASSIGN_OR_RETURN(id, ForgetEarlierServer(launcher, server.volume));
    if (id == compute::VolumeId()) return UnknownVolume(server.volume);
  }
  scripts.volume_id = id;
  server.spec.has_init_sql = !scripts.All().empty();
  if (server.spec.has_init_sql)
    RETURN_IF_ERROR(control::WriteInitScripts(launcher.cluster(), server.volume, scripts));
  return CommandsOf(launcher).save_stopped(launcher, server);
}

absl::Status InheritServer(Launcher& launcher, const std::string& parent, const std::string& clone,
                           const OwnSettings& own) {
  const auto known = CurrentSpec(launcher, parent);
  if (!known.ok()) return absl::IsNotFound(known.status()) ? absl::OkStatus() : known.status();
  SavedServer server{.volume = clone, .spec = *known};
  if (known->origin.empty() && known->port != 0) server.spec.origin = parent;
  server.spec.shard = own.shard;
  server.spec.volume_id = own.volume_id;
  server.spec.cloning_from = own.cloning_from;
  ASSIGN_OR_RETURN(const auto scripts,
                   control::ReadInitScripts(launcher.cluster(), parent, *known));
  const control::InitScripts all{scripts.All(), own.init_sql};
  ASSIGN_OR_RETURN(const Engine* engine, EngineOf(server));
  // With the parent's references, the clone refuses to start instead of dropping a password.
  const auto options =
      SecretStore(launcher.dir().secrets_folder(), parent).Reveal(*engine, known->options);
  const auto with_own = [&](const std::vector<std::string>& inherited) {
    if (!own.options) return inherited;
    return OptionsAfterReset(*engine, {*own.options, HasSavedLoginRules(launcher, clone)},
                             inherited);
  };
  server.spec.options = with_own(options.ok() ? engine->OptionsOfClone(*options) : known->options);
  const auto warnings = SaveServerWithScripts(launcher, server, all);
  if (!warnings.ok()) {
    server.spec.options = with_own(known->options);
    RETURN_IF_ERROR(SaveServerWithScripts(launcher, server, all).status());
    return warnings.status();
  }
  std::ranges::for_each(*warnings, launcher.options().say);
  return options.status();
}

absl::StatusOr<std::vector<std::string>> RegisterRestoredServer(
    Launcher& launcher, const std::string& volume, const control::ServerSpec& original,
    const std::vector<std::string>& init_sql) {
  SavedServer server{.volume = volume, .spec = {.engine = original.engine}};
  ASSIGN_OR_RETURN(const Engine* engine, EngineOf(server));
  std::vector<std::string> options = original.options;
  const std::vector<std::string> lost = TakeReferences(options);
  server.spec.options = engine->OptionsOfClone(options);
  std::vector<std::string> warnings;
  for (const std::string& reference : lost) {
    const std::string name = ConcealedOptionName(reference).value_or("");
    if (std::ranges::count(engine->in_a_clone, name, &Setting::name) > 0) continue;
    server.spec.options.push_back(reference);
    warnings.push_back(absl::StrCat("the backup lacks the value of the option ", name,
                                    "; pass it again: ", process::Command({engine->name, volume}),
                                    " -- OPTION"));
  }
  ASSIGN_OR_RETURN(const auto left_out,
                   SaveServerWithScripts(launcher, server, {.inherited = init_sql}));
  warnings.insert(warnings.end(), left_out.begin(), left_out.end());
  return warnings;
}

}  // namespace hexad::launcher
