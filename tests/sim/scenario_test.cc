// Scenario files, as people write and edit them.
#include "tests/sim/scenario.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace hexad::sim {
namespace {

using testing::HasSubstr;

std::string WhyNot(const std::string& text) {
  const auto scenario = ScenarioFrom(text);
  if (!scenario.ok()) return std::string(scenario.status().message());
  return std::string(CheckPlan(scenario->plan, DrawOptions(scenario->seed)).message());
}

TEST(Scenario, WhatEditorsAddIsNoPartOfIt) {
  const auto plain = ScenarioFrom("seed 7\n# one\nat 2s kill-node n1 for 1s draw 5\n");
  const auto saved =
      ScenarioFrom("\xef\xbb\xbfseed 7\r\n# one\r\n\r\nat 2s kill-node n1 for 1s draw 5");
  ASSERT_TRUE(plain.ok() && saved.ok()) << plain.status() << saved.status();
  EXPECT_EQ(saved->seed, 7u);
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
}

TEST(Scenario, OneSeedIsNeeded) {
  EXPECT_THAT(WhyNot(""), HasSubstr("seed N"));
  EXPECT_THAT(WhyNot("seed 0\n"), HasSubstr("seed N"));
  EXPECT_THAT(WhyNot("seed 7\nseed 8\n"), HasSubstr("two lines"));
}

}  // namespace
}  // namespace hexad::sim
