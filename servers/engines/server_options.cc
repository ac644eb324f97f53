#include "servers/engines/server_options.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "process/messages/explain.h"

namespace hexad::servers {
namespace {

std::string FoldOptionName(const std::string& name) {
  return absl::StrReplaceAll(absl::AsciiStrToLower(name), {{"-", ""}, {"_", ""}});
}

void AppendOptionsNamed(const std::string& name, const std::vector<ServerOption>& options,
                        std::vector<std::string>& words) {
  for (const ServerOption& option : options) {
    if (option.name == name) words.insert(words.end(), option.words.begin(), option.words.end());
  }
}

}  // namespace

std::vector<ServerOption> ParseOptions(const Engine& engine,
                                       const std::vector<std::string>& words) {
  std::vector<ServerOption> options = engine.parse(words);
  for (ServerOption& option : options) {
    if (!option.refusal.empty()) continue;
    if (option.name.empty() || option.name.find_first_of("\t\r\n") != std::string::npos) {
      option.refusal = "it has no valid name";
    } else if (option.line.find_first_of("\r\n") != std::string::npos) {
      option.refusal = "its value contains a line break";
    }
  }
  return options;
}

std::vector<std::string> OptionNames(const Engine& engine, const std::vector<std::string>& words) {
  std::vector<std::string> names;
  for (const ServerOption& option : engine.parse(words)) {
    if (std::ranges::count(names, option.name) == 0) names.push_back(option.name);
  }
  return names;
}

absl::StatusOr<std::vector<std::string>> MergeOptions(const Engine& engine,
                                                      const std::vector<std::string>& saved,
                                                      const OptionChange& change) {
  const std::string help = process::Command({engine.name, "--help"});
  const std::vector<ServerOption> given = ParseOptions(engine, change.set);
  for (const ServerOption& option : given) {
    if (option.refusal.empty()) continue;
    return process::WrongUsage(
        {absl::StrCat("cannot use the ", engine.title, " option ", option.name), option.refusal,
         help});
  }
  const std::vector<std::string> saved_names = OptionNames(engine, saved);
  std::vector<ServerOption> kept = engine.parse(saved);
  for (const std::string& reset : change.reset) {
    const auto matches = [&reset](const std::string& name) {
      return reset == "all" || FoldOptionName(name) == FoldOptionName(reset);
    };
    if (reset != "all" && std::ranges::none_of(saved_names, matches)) {
      return process::WrongUsage(
          {absl::StrCat("there is no saved option ", reset),
           absl::StrCat("saved options: ",
                        saved_names.empty() ? "none" : absl::StrJoin(saved_names, ", ")),
           help});
    }
    std::erase_if(kept, [&matches](const ServerOption& option) { return matches(option.name); });
  }
  // A new value takes the position of the old one.
  std::vector<std::string> unplaced = OptionNames(engine, change.set);
  std::vector<std::string> merged;
  for (const ServerOption& option : kept) {
    if (std::ranges::count(given, option.name, &ServerOption::name) == 0) {
      merged.insert(merged.end(), option.words.begin(), option.words.end());
    } else if (std::erase(unplaced, option.name) > 0) {
      AppendOptionsNamed(option.name, given, merged);
    }
  }
  for (const std::string& name : unplaced) AppendOptionsNamed(name, given, merged);
  return merged;
}

}  // namespace hexad::servers
