#include "launcher/servers/stopped_servers.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "launcher/servers/hosts/host_control.h"
#include "launcher/servers/leftovers.h"
#include "launcher/servers/options/branch_logins.h"
#include "launcher/servers/server_specs.h"
#include "launcher/volumes.h"
#include "process/status_macros.h"
#include "servers/engines/saved_options.h"
#include "servers/engines/secret_store.h"
#include "servers/hosts/host_spec.h"
#include "servers/settings/init_scripts.h"

namespace hexad::launcher {
namespace {

// With the references to its secrets. A local copy may be older than the register, or not migrated.
absl::StatusOr<control::ServerSpec> CurrentSpec(Launcher& launcher, const std::string& volume) {
  if (launcher.record().on_hosts())
    return control::ServerRegister(launcher.cluster(), volume).Read();
  if (!HasServer(launcher.dir(), volume)) return absl::NotFoundError("it has no server");
  ASSIGN_OR_RETURN(const auto lock, launcher.Lock());
  ASSIGN_OR_RETURN(const servers::SavedServer server, SyncServer(launcher, volume));
  return server.spec;
}

// References stay, so that the server refuses to start instead of dropping a password.
absl::StatusOr<std::vector<std::string>> SaveStoppedServerLocally(
    Launcher& launcher, const servers::SavedServer& settings) {
  ASSIGN_OR_RETURN(const servers::Engine* engine, servers::EngineOf(settings));
  ASSIGN_OR_RETURN(const auto lock, launcher.Lock());
  const auto known = SyncServer(launcher, settings.volume);
  if (!known.ok() && !absl::IsNotFound(known.status())) return known.status();
  servers::SavedServer server{.volume = settings.volume};
  if (known.ok()) server.spec = known->spec;
  if (!settings.spec.program_dirs.empty()) server.spec.program_dirs = settings.spec.program_dirs;
  RETURN_IF_ERROR(servers::AdoptSettings(settings.spec, server.spec));
  std::vector<std::string>& options = server.spec.options;
  const std::vector<std::string> references = servers::TakeReferences(options);
  ASSIGN_OR_RETURN(options, servers::SecretStore(launcher.dir().secrets_folder(), server.volume)
                                .Conceal(*engine, options));
  options.insert(options.end(), references.begin(), references.end());
  if (!known.ok() || known->spec != server.spec) RETURN_IF_ERROR(CommitServer(launcher, server));
  return std::vector<std::string>();
}

// Hosts have no secret files, and their servers require a password in any case.
absl::StatusOr<std::vector<std::string>> SaveStoppedServerOnHosts(
    Launcher& launcher, const servers::SavedServer& settings) {
  ASSIGN_OR_RETURN(const servers::Engine* engine, servers::EngineOf(settings));
  ASSIGN_OR_RETURN(const control::ServerSpec old,
                   ReadSpecToReplace(launcher.cluster(), settings.volume));
  control::ServerSpec spec = old;
  RETURN_IF_ERROR(servers::AdoptSettings(settings.spec, spec));
  if (old.port == 0) spec.origin = settings.spec.origin;
  std::vector<std::string> warnings = servers::RemoveCredentials(*engine, spec.options);
  if (spec != old)
    RETURN_IF_ERROR(
        control::ServerRegister(launcher.cluster(), settings.volume).Advance(spec).status());
  return warnings;
}

}  // namespace

absl::StatusOr<std::vector<std::string>> SaveStoppedServer(Launcher& launcher,
                                                           const servers::SavedServer& settings) {
  return launcher.record().on_hosts() ? SaveStoppedServerOnHosts(launcher, settings)
                                      : SaveStoppedServerLocally(launcher, settings);
}

absl::StatusOr<std::vector<std::string>> SaveServerWithScripts(Launcher& launcher,
                                                               servers::SavedServer& server,
                                                               servers::InitScripts scripts) {
  compute::VolumeId& id = server.spec.volume_id;
  if (id == compute::VolumeId()) {
    ASSIGN_OR_RETURN(id, ForgetEarlierServer(launcher, server.volume));
    if (id == compute::VolumeId()) return UnknownVolume(server.volume);
  }
  scripts.volume_id = id;
  server.spec.has_init_sql = !scripts.All().empty();
  if (server.spec.has_init_sql)
    RETURN_IF_ERROR(servers::WriteInitScripts(launcher.cluster(), server.volume, scripts));
  return SaveStoppedServer(launcher, server);
}

absl::Status CopyServer(Launcher& launcher, const std::string& from, servers::SavedServer server) {
  const auto known = CurrentSpec(launcher, from);
  servers::InitScripts scripts;
  if (!absl::IsNotFound(known.status())) {
    RETURN_IF_ERROR(known.status());
    ASSIGN_OR_RETURN(scripts, servers::ReadInitScripts(launcher.cluster(), from, *known));
    ASSIGN_OR_RETURN(const servers::Engine* engine, servers::EngineOf(server));
    // With the references, the server refuses to start instead of dropping a password.
    server.spec.options = servers::SecretStore(launcher.dir().secrets_folder(), from)
                              .Reveal(*engine, known->options)
                              .value_or(known->options);
  }
  return SaveServerWithScripts(launcher, server, scripts).status();
}

absl::Status InheritServer(Launcher& launcher, const std::string& parent, const std::string& clone,
                           const OwnSettings& own) {
  const auto known = CurrentSpec(launcher, parent);
  if (!known.ok()) return absl::IsNotFound(known.status()) ? absl::OkStatus() : known.status();
  servers::SavedServer server{.volume = clone, .spec = *known};
  if (known->origin.empty() && known->port != 0) server.spec.origin = parent;
  server.spec.shard = own.shard;
  server.spec.volume_id = own.volume_id;
  server.spec.cloning_from = own.cloning_from;
  ASSIGN_OR_RETURN(const auto scripts,
                   servers::ReadInitScripts(launcher.cluster(), parent, *known));
  const servers::InitScripts all{scripts.All(), own.init_sql};
  ASSIGN_OR_RETURN(const servers::Engine* engine, servers::EngineOf(server));
  // With the parent's references, the clone refuses to start instead of dropping a password.
  const auto options =
      servers::SecretStore(launcher.dir().secrets_folder(), parent).Reveal(*engine, known->options);
  const auto with_own = [&](const std::vector<std::string>& inherited) {
    if (!own.options) return inherited;
    return servers::OptionsAfterReset(*engine, {*own.options, HasSavedLoginRules(launcher, clone)},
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
  servers::SavedServer server{.volume = volume, .spec = {.engine = original.engine}};
  ASSIGN_OR_RETURN(const servers::Engine* engine, servers::EngineOf(server));
  std::vector<std::string> options = original.options;
  const std::vector<std::string> lost = servers::TakeReferences(options);
  server.spec.options = engine->OptionsOfClone(options);
  std::vector<std::string> warnings;
  for (const std::string& reference : lost) {
    const std::string name = servers::ConcealedOptionName(reference).value_or("");
    if (std::ranges::count(engine->in_a_clone, name, &servers::Setting::name) > 0) continue;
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
