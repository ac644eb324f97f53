#include "cli/servers/show_server.h"

#include <nlohmann/json.hpp>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "launcher/servers/options/server_facts.h"
#include "process/messages/paste.h"
#include "process/status_macros.h"
#include "servers/engines/saved_options.h"
#include "servers/engines/secret_store.h"

namespace hexad::cli {

absl::Status ShowServer(const Session& session, const launcher::Launcher& launcher,
                        const std::string& engine, const std::string& volume) {
  using Json = nlohmann::ordered_json;
  ASSIGN_OR_RETURN(const launcher::ServerFacts facts, InspectServer(launcher, engine, volume));
  const servers::Engine& recipe = *servers::FindEngine(engine);
  session.Say(absl::StrCat(facts.version.empty() ? recipe.title : facts.version, " on volume ",
                           volume, facts.spec.stopped ? ", stopped" : "",
                           facts.version.empty() ? "; its next start reports the version" : ""));
  if (!facts.url.empty()) session.Say("URL:  " + facts.url);
  session.Say(facts.spec.options.empty() ? "No options are saved." : "Saved options:");
  Json options = Json::array();
  for (const servers::ServerOption& option : ParseSavedOptions(recipe, facts.spec.options)) {
    const bool is_hidden =
        servers::ConcealedOptionName(option.words.front()) || MayContainPassword(option);
    std::string line = " ";
    for (const std::string& word : option.words) absl::StrAppend(&line, " ", process::Quoted(word));
    session.Say(is_hidden ? "  " + option.name + " (hidden: it may contain a password)" : line);
    options.push_back({{"name", option.name}, {"words", is_hidden ? Json() : Json(option.words)}});
  }
  if (!session.json) return absl::OkStatus();
  const auto or_null = [](const std::string& text) { return text.empty() ? Json() : Json(text); };
  const std::pair<std::string, std::string> version = absl::StrSplit(facts.version, ' ');
  session.Print({{"volume", volume},
                 {"engine", engine},
                 {"product", or_null(version.first)},
                 {"version", or_null(version.second)},
                 {"stopped", facts.spec.stopped},
                 {"url", or_null(facts.url)},
                 {"options", options}});
  return absl::OkStatus();
}

}  // namespace hexad::cli
