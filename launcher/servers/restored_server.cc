#include "launcher/servers/restored_server.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "launcher/engines/secret_store.h"
#include "launcher/servers/hosts/host_spec.h"
#include "launcher/servers/server_process.h"
#include "launcher/servers/server_specs.h"

namespace hexad::launcher {
namespace {

bool MaySaveOnHosts(const Engine& engine, const ServerOption& option) {
  const ServerRequest request{
      .engine = engine.name, .volume = "", .options = {.set = option.words}};
  return PlanServerOnHosts({}, request, {}).ok();
}

// Hosts have no secret files, and their servers require the cluster's password in any case.
absl::Status RegisterRestoredOnHosts(Launcher& launcher, const std::string& volume,
                                     const Engine& engine, const std::vector<std::string>& options,
                                     std::vector<std::string>& warnings) {
  control::ServerSpec spec{.generation = 1, .engine = engine.name};
  for (const ServerOption& option : engine.parse(options)) {
    if (MaySaveOnHosts(engine, option)) {
      spec.options.insert(spec.options.end(), option.words.begin(), option.words.end());
    } else {
      warnings.push_back(absl::StrCat("the option ", option.name,
                                      " is left out: it may contain a password, and cannot be "
                                      "saved on hosts (docs/guides/databases.md, Settings)"));
    }
  }
  return control::ServerRegister(launcher.cluster(), volume).Write(spec).status();
}

// `lost` stay references, so that the server refuses to start instead of dropping a password.
absl::Status RegisterRestoredLocally(Launcher& launcher, const std::string& volume,
                                     const Engine& engine, const std::vector<std::string>& options,
                                     const std::vector<std::string>& lost) {
  const auto lock = launcher.Lock();
  if (!lock.ok()) return lock.status();
  const auto known = SyncServer(launcher, volume);
  if (!known.ok() && !absl::IsNotFound(known.status())) return known.status();
  auto concealed = SecretStore(launcher.dir().secrets_folder(), volume).Conceal(engine, options);
  if (!concealed.ok()) return concealed.status();
  concealed->insert(concealed->end(), lost.begin(), lost.end());
  SavedServer server{.volume = volume,
                     .spec = {.generation = known.ok() ? known->spec.generation : 0,
                              .engine = engine.name,
                              .options = *std::move(concealed)}};
  return CommitServer(launcher, server);
}

}  // namespace

absl::StatusOr<std::vector<std::string>> RegisterRestoredServer(
    Launcher& launcher, const std::string& volume, const control::ServerSpec& original) {
  const auto engine = EngineOf({.volume = volume, .spec = original});
  if (!engine.ok()) return engine.status();
  std::vector<std::string> options;
  std::vector<std::string> lost;
  std::vector<std::string> warnings;
  for (const std::string& word : original.options) {
    const std::optional<std::string> name = ConcealedOptionName(word);
    if (!name.has_value()) {
      options.push_back(word);
    } else if (std::ranges::count((*engine)->in_a_clone, *name, &Setting::name) == 0) {
      lost.push_back(word);
      warnings.push_back(absl::StrCat(
          "the backup lacks the value of the option ", *name,
          "; pass it again: ", control::Command({original.engine, volume}), " -- OPTION"));
    }
  }
  options = (*engine)->OptionsOfClone(options);
  absl::Status registered =
      launcher.record().on_hosts()
          ? RegisterRestoredOnHosts(launcher, volume, **engine, options, warnings)
          : RegisterRestoredLocally(launcher, volume, **engine, options, lost);
  if (!registered.ok()) return registered;
  return warnings;
}

}  // namespace hexad::launcher
