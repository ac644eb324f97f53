// Scenario files, as people write and edit them.
#include "tests/sim/scenario.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace hexad::sim {
namespace {

using testing::HasSubstr;

absl::StatusOr<Scenario> ScenarioFrom(const std::string& text) {
  return ParseScenario(process::ParseLineFile(text, "f").value(), DrawOptions);
}

std::string WhyNot(const std::string& text) {
  return std::string(ScenarioFrom(text).status().message());
}

TEST(Scenario, WhatEditorsAddIsNoPartOfIt) {
  const auto plain = ScenarioFrom("seed 7\n# one\nat 2s kill-node n1 for 1s draw 5\n");
  const auto saved =
      ScenarioFrom("\xef\xbb\xbfseed 7\r\n# one\r\n\r\nat 2s kill-node n1 for 1s draw 5");
  ASSERT_TRUE(plain.ok() && saved.ok()) << plain.status() << saved.status();
  EXPECT_EQ(saved->options.seed, 7u);
  EXPECT_EQ(saved->plan, plain->plan);
  EXPECT_EQ(saved->plan.size(), 1u);
}

TEST(Scenario, ThatNamesWhatIsNotThereIsRefused) {
  EXPECT_EQ(DrawOptions(7).nodes, 6u);
  EXPECT_THAT(WhyNot("seed 7\nat 2s kill-node n9 for 1s draw 5\n"), HasSubstr("there is no n9"));
  EXPECT_THAT(WhyNot("seed 7\nat 2s kill-az az:d for 1s draw 5\n"), HasSubstr("there is no az:d"));
  EXPECT_THAT(WhyNot("seed 7\nat 2s kill-writer compute3 for 1s draw 5\n"),
              HasSubstr("there is no compute3"));
  EXPECT_EQ(WhyNot("seed 7\nat 2s kill-node n6 for 1s draw 5\n"), "");
}

TEST(Scenario, ThatNothingCouldSurviveIsRefused) {
  const std::string two = "seed 7\nat 1s wipe n1 for 1s draw 1\nat 9s wipe n2 for 1s draw 1\n";
  EXPECT_EQ(WhyNot(two), "");
  EXPECT_THAT(WhyNot(two + "at 2s rot-boxcar n3 for 0s draw 1\n"), HasSubstr("3 nodes lose"));
}

TEST(Scenario, WithFaultsOfRepairsNeedsRepairs) {
  EXPECT_THAT(WhyNot("seed 7\nat 1s return-disk n1 for 1s draw 1\n"), HasSubstr("needs --repair"));
  EXPECT_THAT(WhyNot("seed 7\nat 1s miss-drop az:a for 1s\n"), HasSubstr("needs --heal"));
}

TEST(Scenario, OneSeedIsNeeded) {
  EXPECT_THAT(WhyNot(""), HasSubstr("seed N"));
  EXPECT_THAT(WhyNot("seed 0\n"), HasSubstr("seed N"));
  EXPECT_THAT(WhyNot("seed 7\nseed 8\n"), HasSubstr("two lines"));
}

TEST(Scenario, AcceptsMillisecondsCommentsAndOmittedClauses) {
  const auto typed = ScenarioFrom(
      " seed\t7 # any\nat 1s kill-writer compute1\nat 500ms kill-node n2 for 1s  # one node\n");
  EXPECT_EQ(ToText(typed.value().plan),
            "at 0.500000000s kill-node n2 for 1.000000000s draw 0\n"
            "at 1.000000000s kill-writer compute1 for 0.000000000s draw 0\n");
}

TEST(Scenario, AnErrorNamesTheLineAndTheCause) {
  for (const auto& [line, cause] :
       {std::pair("at 200s kill-node n2 for 1s", "this run injects faults only in its first 30s"),
        std::pair("at", "expected \"at TIME KIND"),
        std::pair("at 1s kill-node n2 for", "expected \"at TIME KIND"),
        std::pair("at 1s kill-node n2", "kill-node needs a duration"),
        std::pair("at 1 kill-node n2 for 1s", "expected a time"),
        std::pair("at 1s kill-node n2 for nans", "expected a time"),
        std::pair("at 1s kill n2 for 1s", "unknown fault kind \"kill\""),
        std::pair("at 1s kill-az b for 1s", "expected a target such as az:a"),
        std::pair("at 1s kill-node n2 for 1s draw x", "expected an integer")}) {
    EXPECT_THAT(WhyNot(std::string("seed 7\n\n") + line), HasSubstr(std::string("f:3: ") + cause));
  }
}

TEST(Scenario, TheReplayCommandNamesTheFileAndTheWorkload) {
  EXPECT_EQ(ScenarioFrom("seed 7").value().replay_arguments, "--scenario f");
  EXPECT_EQ(ParseScenario({"my faults", {{1, "seed 7"}}}, DrawSqlOptions).value().replay_arguments,
            "--sql --scenario 'my faults'");
}

TEST(Scenario, APrintedPlanReadsBackUnchanged) {
  for (uint64_t seed = 1; seed <= 50; ++seed) {
    const FaultPlan plan = DrawFaults(DrawRepairOptions(seed));
    const auto file = process::ParseLineFile(ToText(plan) + "seed " + std::to_string(seed), "f");
    EXPECT_EQ(ParseScenario(file.value(), DrawRepairOptions).value().plan, plan) << seed;
  }
}

TEST(Scenario, HelpListsEveryKindAndHasAValidExample) {
  const std::string help = ScenarioHelp();
  for (size_t kind = 0; kind < kFaultKinds; ++kind) {
    EXPECT_THAT(help, HasSubstr("\n  " + std::string(NameOf(static_cast<FaultKind>(kind))) + " "));
  }
  const std::string example = help.substr(help.find("seed 7"));
  EXPECT_EQ(ScenarioFrom(example.substr(0, example.find("\n\n"))).value().plan.size(), 2u);
}

}  // namespace
}  // namespace hexad::sim
