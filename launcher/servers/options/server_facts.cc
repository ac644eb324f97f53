#include "launcher/servers/options/server_facts.h"

#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "launcher/servers/local_server.h"
#include "launcher/servers/options/local_options.h"
#include "launcher/volumes.h"
#include "process/status_macros.h"
#include "servers/engines/mariadb_session.h"
#include "servers/engines/server_url.h"
#include "servers/engines/superuser.h"
#include "servers/options/running_options.h"
#include "servers/reports/server_wait.h"

namespace hexad::launcher {
namespace {

absl::Status AddFactsOfHosts(const Launcher& launcher, const servers::Engine& engine,
                             const std::string& volume, ServerFacts& facts) {
  ASSIGN_OR_RETURN(const auto candidates, servers::ListCandidates(launcher.cluster(), volume));
  servers::RemoteServer remote{.hosts = {}, .port = facts.spec.port, .dir = launcher.dir().shown()};
  if (facts.spec.clone_id != 0) remote.dir += "/clones/" + volume;
  if (facts.spec.endpoint.pause_after_ms > 0) remote.connect_timeout_s = 10;
  const servers::ServerReport* active = servers::ActiveCandidateOf(candidates);
  for (const servers::ServerReport& one : candidates) {
    remote.hosts.insert(&one == active ? remote.hosts.begin() : remote.hosts.end(), one.name);
    if (one.options && (&one == active || facts.version.empty()))
      facts.version = one.options->version;
  }
  if (remote.port != 0 && !remote.hosts.empty()) facts.url = servers::ServerUrl(engine, remote);
  return absl::OkStatus();
}

std::optional<bool> PostgresAdmits(const std::string& response) {
  constexpr size_t kCodeOffset = 5;  // of an authentication request; 0 is AuthenticationOk
  if (response.starts_with('R') && response.size() >= kCodeOffset + 4)
    return response.substr(kCodeOffset, 4) == std::string(4, '\0');
  return absl::StrContains(response, "C28000") ? std::optional(false) : std::nullopt;
}

std::optional<bool> MariadbAdmits(const servers::ServerProbe& probe) {
  const std::string response = servers::LogInToMariadb(probe, "root", "");
  if (response.starts_with('\0')) return !servers::QueryMariadb(probe, "DO 1").empty();
  return absl::StrContains(response, "#28000") ? std::optional(false) : std::nullopt;
}

}  // namespace

absl::StatusOr<ServerFacts> InspectServer(const Launcher& launcher, const std::string& engine,
                                          const std::string& volume) {
  const auto spec = FindServerSpec(launcher, volume);
  if (!spec.ok() && !absl::IsNotFound(spec.status())) return spec.status();
  if (!spec.ok() || spec->engine != engine) {
    return process::Failed(absl::StatusCode::kNotFound,
                           {absl::StrCat("no ", engine, " was started on volume ", volume), "",
                            process::Command({"status"})});
  }
  ServerFacts facts{*spec};
  const servers::Engine& recipe = *servers::FindEngine(engine);
  if (launcher.record().on_hosts()) {
    RETURN_IF_ERROR(AddFactsOfHosts(launcher, recipe, volume, facts));
    return facts;
  }
  for (const LegacyServer& old : launcher.record().legacy_servers) {
    if (old.volume == volume) facts.spec.options = old.options;
  }
  const std::string recipe_dir = ServingOf(launcher.dir(), recipe, {volume, *spec}).recipe_dir;
  facts.version = servers::RecipeVersion(recipe_dir);
  if (spec->port != 0) facts.url = servers::UrlAsSuperuser(recipe, recipe_dir, spec->port);
  return facts;
}

std::optional<bool> AdmitsWithoutPassword(const Launcher& launcher, const std::string& volume) {
  if (launcher.record().on_hosts()) return std::nullopt;
  const auto spec = FindServerSpec(launcher, volume);
  const servers::Engine* engine = spec.ok() ? servers::FindEngine(spec->engine) : nullptr;
  if (engine == nullptr || ServingMount(launcher.dir(), volume, *spec) == 0) return std::nullopt;
  const servers::Serving serving = ServingOf(launcher.dir(), *engine, {volume, *spec});
  const servers::ServerProbe probe(*engine, serving);
  if (engine->hello.empty()) return MariadbAdmits(probe);
  const std::string response =
      probe.Exchange(servers::HelloAsSuperuser(*engine, serving.recipe_dir));
  if (engine->name == "postgres") return PostgresAdmits(response);
  if (response.starts_with("-NOAUTH")) return false;
  return response.starts_with("+PONG") ? std::optional(true) : std::nullopt;
}

}  // namespace hexad::launcher
