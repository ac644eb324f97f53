#include "servers/engines/saved_options.h"

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

#include "servers/engines/secret_store.h"

namespace hexad::servers {
namespace {

bool MayAdmitMoreClients(const std::string& name) {
  constexpr auto kNames =
      std::to_array<std::string_view>({"listen_addresses", "bind-address", "skip-grant-tables",
                                       "init-file", "bind", "protected-mode"});
  return std::ranges::count(kNames, name) > 0;
}

}  // namespace

std::vector<ServerOption> ParseSavedOptions(const Engine& engine,
                                            const std::vector<std::string>& words) {
  std::vector<ServerOption> options;
  std::vector<std::string> plain;
  const auto parse_plain = [&] {
    for (ServerOption& option : engine.parse(std::exchange(plain, {})))
      options.push_back(std::move(option));
  };
  for (const std::string& word : words) {
    if (const auto name = ConcealedOptionName(word)) {
      parse_plain();
      options.push_back({.name = *name, .words = {word}});
    } else {
      plain.push_back(word);
    }
  }
  parse_plain();
  return options;
}

bool RestrictsLogins(const std::string& name) {
  constexpr auto kNames = std::to_array<std::string_view>(
      {"hba_file", "ident_file", "hexad.hba", "config_file", "require-secure-transport",
       "requirepass", "aclfile", "include"});
  return std::ranges::count(kNames, name) > 0 || name.starts_with("user ");
}

bool EndsWithReset(const std::string& name) {
  return name == "archive_mode" || name == "archive_command" || name == "archive_library";
}

std::vector<std::string> OptionsAfterReset(const Engine& engine, const BranchOptions& own,
                                           const std::vector<std::string>& inherited) {
  const std::vector<ServerOption> kept = ParseSavedOptions(engine, own.words);
  const bool is_closed =
      own.has_login_rules || std::ranges::any_of(kept, RestrictsLogins, &ServerOption::name);
  std::vector<std::string> words;
  for (const ServerOption& option : ParseSavedOptions(engine, inherited)) {
    const bool is_left_out = std::ranges::count(kept, option.name, &ServerOption::name) > 0 ||
                             MayAdmitMoreClients(option.name) ||
                             (is_closed && RestrictsLogins(option.name));
    if (!is_left_out) words.insert(words.end(), option.words.begin(), option.words.end());
  }
  for (const ServerOption& option : kept) {
    if (!EndsWithReset(option.name))
      words.insert(words.end(), option.words.begin(), option.words.end());
  }
  return words;
}

}  // namespace hexad::servers
