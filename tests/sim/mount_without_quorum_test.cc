// A mount that starts without a write quorum caches pages and buffers writes. It may commit those
// writes later only if the volume has not changed in between.
#include <gtest/gtest.h>

#include <string>

#include "tests/sim/options.h"
#include "tests/sim/runner.h"
#include "tests/sim/scenario.h"

namespace hexad::sim {
namespace {

constexpr char kMountWithThreeNodes[] = R"(
at 4.000s kill-node n1 for 4.500s draw 0
at 4.000s kill-node n3 for 4.500s draw 0
at 4.000s kill-node n5 for 4.500s draw 0
at 4.100s kill-writer compute1 for 0.000s draw 0
at 4.100s kill-writer compute2 for 0.000s draw 0
at 4.101s contender compute1 for 0.000s draw 0
)";

// Pausing compute1 starts a writer on compute2, whose heartbeats expire before compute1 resumes.
constexpr char kAnotherWriterComesAndGoes[] = R"(
at 8.000s pause-writer compute1 for 8.000s draw 2
at 12.000s kill-writer compute2 for 0.000s draw 0
)";

constexpr char kQuorumIsLostAgain[] = R"(
at 13.000s kill-node n1 for 7.000s draw 0
at 13.000s kill-node n3 for 7.000s draw 0
at 13.000s kill-node n5 for 7.000s draw 0
)";

void ExpectFencedWriters(const std::string& later_faults, uint64_t fenced) {
  SimOptions options = DrawFileOptions(7);
  options.nodes = 6;
  options.files.backtrack_every = Duration();
  options.clones = CloneLoad();
  options.safety = Duration::Seconds(23);
  const auto file = process::ParseLineFile(kMountWithThreeNodes + later_faults + "seed 7", "plan");
  const auto scenario = ParseScenario(file.value(), [&](uint64_t) { return options; });
  ASSERT_TRUE(scenario.ok()) << scenario.status();
  const RunResult result = RunApart(options, scenario->plan);
  EXPECT_FALSE(result.failed()) << result.message;
  EXPECT_EQ(result.verdict.fenced, fenced);
}

TEST(MountWithoutQuorum, ContinuesIfTheVolumeIsUnchanged) { ExpectFencedWriters("", 0); }

TEST(MountWithoutQuorum, IsFencedIfTheVolumeChanged) {
  ExpectFencedWriters(kAnotherWriterComesAndGoes, 1);
}

TEST(MountWithoutQuorum, IsFencedIfItSeesTheChangeWhileStillReadOnly) {
  ExpectFencedWriters(std::string(kAnotherWriterComesAndGoes) + kQuorumIsLostAgain, 1);
}

}  // namespace
}  // namespace hexad::sim
