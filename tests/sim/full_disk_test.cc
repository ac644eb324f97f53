#include "tests/sim/checkers/full_disk.h"

#include <gtest/gtest.h>

#include "tests/sim/options.h"
#include "tests/sim/runner.h"
#include "tests/sim/scenario.h"

namespace hexad::sim {
namespace {

bool MayRefuse(const storage_node::StoreOp& op, bool for_recovery) {
  const storage_node::StoreBatch batch{{op}};
  FullDiskChecker checker;
  checker.See(BatchRefused{0, &batch, for_recovery});
  return !checker.failure().has_value();
}

TEST(FullDisk, MayRefuseOnlyNewData) {
  EXPECT_TRUE(MayRefuse(storage_node::PutBoxcar(), /*for_recovery=*/false));
  EXPECT_FALSE(MayRefuse(storage_node::PutBoxcar(), /*for_recovery=*/true));
  EXPECT_FALSE(MayRefuse(storage_node::DropTimeline(), /*for_recovery=*/false));
}

// Half of the disks lack the log's tail, so recovery has to store it on a full one.
TEST(FullDisk, FilesAndSqlSurviveAWriterCrashWithoutSpace) {
  constexpr char kPlan[] = R"(seed 7
at 1s full-disk n1 for 5s
at 1s full-disk n3 for 5s
at 2s full-disk n5 for 4s
at 4s kill-writer compute1 for 0s
)";
  for (SimOptions options : {DrawFileOptions(7), DrawSqlOptions(7)}) {
    options.nodes = 6;
    options.safety = Duration::Seconds(7);
    const auto file = process::ParseLineFile(kPlan, "plan");
    const auto scenario = ParseScenario(file.value(), [&](uint64_t) { return options; });
    ASSERT_TRUE(scenario.ok()) << scenario.status();
    const RunResult result = RunApart(options, scenario->plan);
    EXPECT_FALSE(result.failed()) << result.message;
  }
}

}  // namespace
}  // namespace hexad::sim
