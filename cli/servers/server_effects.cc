#include "cli/servers/server_effects.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "absl/strings/str_cat.h"
#include "cli/format.h"
#include "launcher/volumes.h"
#include "servers/engines/saved_options.h"

namespace hexad::cli {
namespace {

// Of leave_history, and of the crash recovery that precedes it.
Effects EffectsOnHistory(const std::string& engine) {
  if (engine == "postgres") {
    return {
        "drop all replication slots; an undo does not bring them back",
        "disable all subscriptions; an undo does not enable them",
        "start a new WAL timeline; a standby of yours that has passed the target must be rebuilt",
        "empty unlogged tables"};
  }
  if (engine == "redis")
    return {"stop following a master, and make its replicas copy all keys again"};
  return {"stop replicating from any source; an undo does not resume that",
          engine == "mysql" ? "delete the binary logs and change server_uuid; their readers need a "
                              "new copy of the data"
                            : "start a new binary log; its readers need a new copy of the data"};
}

}  // namespace

Effects EffectsOfRestart(const control::ServerSpec& spec) {
  if (spec.stopped) return {};
  Effects effects = {
      absl::StrCat("end the sessions and open transactions of ", spec.engine,
                   ", and discard the settings and tables that it has only in memory")};
  if (spec.endpoint.elastic_replicas > 0) {
    effects.emplace_back("restart its replicas");
  } else if (spec.endpoint.replicas > 0) {
    effects.push_back("restart its " + Count(spec.endpoint.replicas, "replica"));
  }
  return effects;
}

Effects EffectsOfBacktrack(const control::ServerSpec& spec) {
  if (spec.engine.empty()) return {};
  Effects effects = EffectsOfRestart(spec);
  effects.emplace_back(
      "restore the accounts, passwords, login rules and settings of that time; saved options stay");
  for (const std::string& effect : EffectsOnHistory(spec.engine)) effects.push_back(effect);
  if (spec.has_init_sql)
    effects.emplace_back("run its --init-sql again, if the target is before the end of that");
  if (!spec.upgrade.version.empty())
    effects.push_back("cancel the upgrade to " + spec.upgrade.version);
  return effects;
}

Effects EffectsOfDrop(const control::ServerSpec& spec) {
  if (spec.engine.empty()) return {};
  Effects effects;
  if (!spec.stopped)
    effects.push_back(absl::StrCat("stop ", spec.engine, ", and end its sessions"));
  effects.emplace_back("delete its server's saved options, secrets and logs");
  return effects;
}

Effects EffectsOfReset(const control::ServerSpec& spec, bool on_hosts) {
  const servers::Engine* engine = servers::FindEngine(spec.engine);
  if (engine == nullptr) return {};
  Effects effects = EffectsOfRestart(spec);
  effects.emplace_back(on_hosts ? "keep its options and its superuser's password, and take all "
                                  "other accounts from the parent"
                                : "keep its options, passwords and login rules, and take the list "
                                  "of accounts from the parent");
  effects.emplace_back("add the options that only the parent has");
  effects.emplace_back("take the settings in its data from the parent");
  if (std::ranges::any_of(ParseSavedOptions(*engine, spec.options), servers::EndsWithReset,
                          &servers::ServerOption::name))
    effects.emplace_back("end its WAL archiving");
  if (spec.has_init_sql) effects.emplace_back("run its --init-sql again");
  return effects;
}

absl::StatusOr<control::ServerSpec> ServerOrNone(const launcher::Launcher& launcher,
                                                 const std::string& volume) {
  auto spec = FindServerSpec(launcher, volume);
  return absl::IsNotFound(spec.status()) ? control::ServerSpec() : spec;
}

void PrintEffects(const Session& session, const Effects& effects) {
  for (const std::string& effect : effects) session.Say("would " + effect);
  if (session.json && !effects.empty()) session.Add("effects", effects);
}

}  // namespace hexad::cli
