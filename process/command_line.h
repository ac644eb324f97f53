// Parses the command line of every Hexad program. An unset shell variable gives an empty argument,
// which must not select a default, so no option or positional accepts one. Unquoted, it gives no
// argument at all, so no option takes another option as its value.
#pragma once

#include <CLI/CLI.hpp>
#include <algorithm>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace hexad::process {
namespace command_line {

inline constexpr char kEmptyValue[] = "the value is empty; is a shell variable unset?";

// "--name=" for each option of the program.
using BareFlags = std::shared_ptr<std::set<std::string>>;

inline CLI::Validator NotAnOption(const BareFlags& bare_flags) {
  const auto check = [bare_flags](const std::string& value) -> std::string {
    if (!bare_flags->contains(value.substr(0, value.find('=')) + "=")) return "";
    return "the value is missing before " + value + "; is a shell variable unset?";
  };
  return {check, ""};
}

// Also fills `bare_flags`.
inline void RefuseEmptyValues(CLI::App& app, const BareFlags& bare_flags) {
  for (CLI::Option* option : app.get_options()) {
    for (const std::string& name : option->get_lnames()) bare_flags->insert("--" + name + "=");
    if (option->get_items_expected_max() == 0) continue;
    CLI::Validator not_empty(
        [](const std::string& value) { return std::string(value.empty() ? kEmptyValue : ""); }, "");
    // A positional list is passed on to another program, as in `hexad redis -- --save ""`.
    if (option->get_positional() && option->get_allow_extra_args()) {
      if (!option->get_required()) continue;
      not_empty.application_index(0);  // the program's name
    }
    option->transform(not_empty);  // unlike a check, this runs before the option's own checks
    if (!option->get_positional()) option->transform(NotAnOption(bare_flags));
  }
  for (CLI::App* subcommand : app.get_subcommands({})) RefuseEmptyValues(*subcommand, bare_flags);
}

}  // namespace command_line

// `words` excludes the program's name. Throws CLI::ParseError, as CLI::App::parse does.
inline void ParseCommandLine(CLI::App& app, std::vector<std::string> words) {
  const auto bare_flags = std::make_shared<std::set<std::string>>();
  command_line::RefuseEmptyValues(app, bare_flags);
  // CLI11 reads "--at=" as "--at", which takes the next word, and "--force=" as "--force".
  for (const std::string& word : words) {
    if (word == "--") break;
    if (bare_flags->contains(word)) {
      throw CLI::ValidationError(word.substr(0, word.size() - 1), command_line::kEmptyValue);
    }
  }
  std::ranges::reverse(words);  // as CLI11 takes them
  app.parse(std::move(words));
}

inline void ParseCommandLine(CLI::App& app, int argc, char** argv) {
  if (app.get_name().empty()) app.name(argv[0]);
  ParseCommandLine(app, std::vector<std::string>(argv + 1, argv + argc));
}

}  // namespace hexad::process
