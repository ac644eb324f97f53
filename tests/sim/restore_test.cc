// Scenarios with restored data directories, under all checkers.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "tests/sim/checkers/stamps.h"
#include "tests/sim/runner.h"
#include "tests/sim/scenario.h"

namespace hexad::sim {
namespace {

using ::testing::ContainsRegex;
using ::testing::HasSubstr;
using ::testing::Not;

SimOptions SixNodes(uint64_t seed) {
  while (DrawHealOptions(seed).nodes != 6) ++seed;
  SimOptions options = DrawHealOptions(seed);
  options.repair.aimed = false;
  return options;
}

// Returns the run's narration. The run must pass.
std::string Narration(const std::string& faults) {
  const auto file = process::ParseLineFile("seed 1\n" + faults, "scenario");
  const Scenario scenario = ParseScenario(file.value(), SixNodes).value();
  std::string text;
  const RunResult result = RunHere(scenario.options, scenario.plan,
                                   [&](const std::string& line) { text += line + ";"; });
  EXPECT_FALSE(result.failed()) << result.message;
  return text;
}

TEST(Restore, AnOldCopyIsQuarantinedBeforeItServesAndThenRebuilt) {
  EXPECT_THAT(Narration("at 1s restore-node n4 for 2s"),
              ContainsRegex("n4 is quarantined before serving.*n4 gets the disk"));
}

TEST(Restore, AnOldCopyIsFoundLateIfNoPeerResponds) {
  EXPECT_THAT(Narration("at 1s restore-node n4 for 2s\nat 2.9s no-gossip all for 4s"),
              ContainsRegex("n4 is quarantined after serving.*n4 gets the disk"));
}

TEST(Restore, TheOldCopyIsKeptWhileAZoneIsDown) {
  const std::string text = Narration(
      "at 1s restore-node n4 for 2s\nat 1.5s kill-az az:c for 7s\nat 8.4s break-stream n1");
  EXPECT_THAT(text, ContainsRegex("n4 is quarantined.*break-stream.*n4 gets the disk"));
}

// Without gossip, no peer learns a later stamp. Only n1 to n3 keep the last commits.
TEST(Restore, OneUndetectedRollbackLosesNoCommit) {
  const std::string text = Narration(
      "at 0.9s no-gossip all for 8s\nat 1s restore-node n4 for 2s\nat 1s kill-az az:c for 2s\n"
      "at 2.99s kill-writer compute1\nat 2.99s kill-writer compute2\n"
      "at 3s kill-az az:a for 4s\nat 3s kill-node n3 for 3s");
  EXPECT_THAT(text, HasSubstr("n4 is restored"));
  EXPECT_THAT(text, Not(HasSubstr("quarantined")));
}

TEST(Restore, AFullRestoreQuarantinesNobody) {
  const std::string text = Narration(
      "at 1s slow-disk n2 for 5s draw 89\nat 1s full-disk n3 for 1s\n"
      "at 2s restore-all all for 100ms\nat 2.11s restore-all all for 100ms\n"
      "at 4s power-all all for 100ms\nat 5s restore-all all for 1s");
  EXPECT_THAT(text, Not(HasSubstr("quarantined")));
}

TEST(StampsChecker, RejectsAnUnsyncedStamp) {
  StampsChecker checker;
  const quorum::StampHistory history = {{7, 1}};
  checker.See(StampsSent{0, &history});
  EXPECT_THAT(checker.failure().value_or(""), HasSubstr("not synced"));
}

TEST(StampsChecker, AllowsAQuarantineOnlyAfterARestore) {
  const storage_node::StampRecord record{.rollback = quorum::Rollback{NodeId("n3")}};
  const storage_node::StoreBatch batch{
      {storage_node::PutMeta{std::string(storage_node::kStampsKey), Encode(record)}}};
  StampsChecker checker;
  checker.See(DiskRestored{0});
  checker.See(BatchPersisted{0, &batch});
  EXPECT_FALSE(checker.failure().has_value());
  checker.See(BatchPersisted{1, &batch});
  EXPECT_THAT(checker.failure().value_or(""), HasSubstr("never restored"));
}

}  // namespace
}  // namespace hexad::sim
