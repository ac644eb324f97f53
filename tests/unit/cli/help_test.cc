// Every subcommand is listed in a group of --help and has examples that the real parser accepts.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <CLI/CLI.hpp>
#include <sstream>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "cli/run.h"
#include "cli/session.h"

namespace hexad::cli {
namespace {

struct CommandLine {
  CommandLine() { DeclareCommandLine(app, session); }
  Session session;
  CLI::App app;
};

std::vector<const CLI::App*> VisibleSubcommands(const CLI::App& app) {
  return app.get_subcommands([](const CLI::App* command) { return !command->get_group().empty(); });
}

std::vector<std::string> ExamplesInHelp(const CLI::App& command) {
  std::vector<std::string> examples;
  std::istringstream help(command.help());
  for (std::string line; std::getline(help, line);) {
    if (line.starts_with("    hexad ")) examples.push_back(line.substr(4));
  }
  return examples;
}

void ExpectValidExamples(const CLI::App& parent, const std::string& parent_path) {
  for (const CLI::App* command : VisibleSubcommands(parent)) {
    const std::string path = absl::StrCat(parent_path, command->get_name(), " ");
    const std::vector<std::string> examples = ExamplesInHelp(*command);
    EXPECT_FALSE(examples.empty()) << path << "needs an example in cli/verbs/help.cc";
    for (const std::string& example : examples) {
      EXPECT_THAT(example + " ", testing::StartsWith(path));
      CommandLine parsed;
      EXPECT_NO_THROW(parsed.app.parse(example.substr(example.find(' ')))) << example;
      EXPECT_TRUE(parsed.session.run) << example;
    }
    ExpectValidExamples(*command, path);
  }
}

TEST(HelpTest, EverySubcommandIsListedOnceInAGroup) {
  const CommandLine hexad;
  std::vector<std::string> declared;
  for (const CLI::App* command : VisibleSubcommands(hexad.app)) {
    declared.push_back(command->get_name());
  }
  std::vector<std::string> listed;
  std::istringstream help(hexad.app.help());
  bool in_group = false;
  for (std::string line; std::getline(help, line);) {
    if (!line.starts_with("  ")) {
      in_group = line.ends_with(':') && line != "Options:" && line != "Subcommands:";
    } else if (in_group && line[2] != ' ') {
      listed.push_back(line.substr(2, line.find(' ', 2) - 2));
    }
  }
  EXPECT_THAT(listed, testing::Contains("up"));
  EXPECT_THAT(listed, testing::UnorderedElementsAreArray(declared));
}

TEST(HelpTest, EverySubcommandHasExamplesThatParse) {
  const CommandLine hexad;
  ExpectValidExamples(hexad.app, "hexad ");
}

void ExpectReadableHelp(const CLI::App& command) {
  const std::string help = command.help();
  EXPECT_THAT(help, testing::AllOf(testing::HasSubstr("--dir DIR"), testing::HasSubstr("--json")));
  std::istringstream lines(help);
  for (std::string line; std::getline(lines, line);) {
    if (line.starts_with("    hexad ") || line.find("$ hexad ") != line.npos) continue;  // to paste
    EXPECT_LE(line.size(), 80U) << line;
    EXPECT_THAT(line,
                testing::Not(testing::ContainsRegex("[ :](U?INT|FLOAT)|--[a-vx-z][a-z-]* TEXT")));
  }
  for (const CLI::App* next : VisibleSubcommands(command)) ExpectReadableHelp(*next);
}

TEST(HelpTest, FitsEightyColumnsAndNamesEachValue) { ExpectReadableHelp(CommandLine().app); }

}  // namespace
}  // namespace hexad::cli
