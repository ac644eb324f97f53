// The parts of hexad chaos that need no cluster: scenarios, random episodes and the timeline.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "bench/workload/timeline.h"
#include "cli/chaos/random_episodes.h"
#include "cli/chaos/scenario.h"

namespace hexad::chaos {
namespace {

using testing::HasSubstr;

absl::StatusOr<Scenario> ScenarioOf(const std::string& text) {
  const auto file = process::ParseLineFile(text, "s.txt");
  return file.ok() ? ParseScenario(*file, std::nullopt) : file.status();
}

TEST(Scenario, IsReadAsPeopleSaveIt) {
  const auto scenario = ScenarioOf(
      "\xEF\xBB\xBFworkload redis\r\n# why\r\n\r\n1.5s\tcut az:b;hexad kill writer # both\r\n2min "
      "wait");
  ASSERT_TRUE(scenario.ok()) << scenario.status();
  EXPECT_EQ(scenario->workload, WorkloadKind::kRedis);
  EXPECT_THAT(scenario->episodes,
              testing::ElementsAre(
                  Episode{absl::Milliseconds(1'500), {{"cut", {"az:b"}}, {"kill", {"writer"}}}},
                  Episode{absl::Minutes(2)}));
}

TEST(Scenario, ErrorsNameTheLineAndTheCause) {
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"5s kill n7", "\"n7\" is no target"},
      {"5s kill server", "\"server\" is no target"},
      {"5s disk full writer", "\"writer\" is no target"},
      {"5s down --wipe", "\"down\" is not a fault"},
      {"5s kill n1 --dir /x", "does not take \"--dir\""},
      {"5s kill n1 --for 2s", "leave out --for"},
      {"5s slow n1 --net", "--net needs a delay"},
      {"5s kill n1;", "is not a fault"},
      {"5s kill", "needs one list"},
      {"kill n1", "a line is a duration"},
      {"workload sql", "the workload comes first"}};
  for (const auto& [line, cause] : cases) {
    const std::string message(ScenarioOf("1s wait\n" + line).status().message());
    EXPECT_THAT(message, testing::AllOf(HasSubstr("s.txt:2: "), HasSubstr(cause)));
  }
  EXPECT_FALSE(ScenarioOf("# nothing").ok());
}

TEST(Scenario, HasALimit) {
  std::string text;
  for (size_t i = 0; i < kMaxEpisodes; ++i) text += "1s wait\n";
  EXPECT_TRUE(ScenarioOf(text).ok());
  EXPECT_THAT(std::string(ScenarioOf(text + "1s wait").status().message()), HasSubstr("at most"));
}

TEST(RandomEpisodes, ASeedGivesOneScenarioThatCanBeReplayed) {
  for (const WorkloadKind workload : {WorkloadKind::kPages, WorkloadKind::kPostgres}) {
    RandomEpisodes episodes(7, workload, /*power_cuts=*/true);
    RandomEpisodes again(7, workload, /*power_cuts=*/true);
    std::string text = "workload " + NameOf(workload) + "\n";
    for (int i = 0; i < 1'000; ++i) text += episodes.Next().Line() + "\n";
    const auto scenario = ScenarioOf(text);
    ASSERT_TRUE(scenario.ok()) << scenario.status();
    std::set<std::string> actions;
    for (const Episode& episode : scenario->episodes) {
      ASSERT_EQ(episode, again.Next());
      for (const Fault& fault : episode.faults) actions.insert(fault.action);
    }
    EXPECT_EQ(actions.size(), 9U) << "all but disk corrupt";
  }
}

TEST(Timeline, FindsOutagesButNotPlannedStops) {
  double now_s = 100;
  workload::Timeline timeline({.clock = [&now_s] { return now_s; }});
  const auto commit_at = [&](double at_s) {
    now_s = 100 + at_s;
    timeline.AddCommit(50);
  };
  commit_at(0.125);
  commit_at(0.875);
  timeline.AddError("first");
  timeline.AddError("second");
  commit_at(3);
  timeline.Stop();
  now_s = 110;
  timeline.Continue();
  commit_at(10.5);
  now_s = 112;
  timeline.Stop();
  using testing::FieldsAre;
  EXPECT_THAT(timeline.outages(),
              testing::ElementsAre(FieldsAre(0.875, 3, "first"), FieldsAre(10.5, 12, "")));
  EXPECT_EQ(timeline.samples().size(), 20U);
  EXPECT_THAT(timeline.samples()[0], FieldsAre(0, 0.25, 1, 50, 50));
  EXPECT_EQ(timeline.commits(), 4U);
}

}  // namespace
}  // namespace hexad::chaos
