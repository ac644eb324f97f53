#include "control/upgrade_plan.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace hexad::control {
namespace {

using testing::ElementsAre;

constexpr proto::Release kOld{"0.1.0", 1, 1};
constexpr proto::Release kNew{"0.2.0", 1, 2};

NodeRelease Node(const proto::Release& release, uint32_t level = 1) {
  return {.id = "n1", .version = release.version, .level = level, .max_level = release.max_level};
}
NodeRelease SilentNode() { return {.id = "n2", .error = "is down"}; }
proto::Caller Mount(const proto::Release& release, bool connected = true) {
  return {.kind = "mount",
          .volume = "shop",
          .host = "h1",
          .version = release.version,
          .max_level = release.max_level,
          .connected = connected};
}

TEST(UpgradePlanTest, RisesOnlyIfEveryNodeRespondsAndEveryProcessIsNew) {
  const std::vector<NodeRelease> kinds = {Node(kNew), Node(kNew, 2), Node(kOld), SilentNode()};
  for (size_t combination = 0; combination < 64; ++combination) {
    const size_t a = combination % 4;
    const size_t b = combination / 4 % 4;
    const bool old_caller = (combination & 16) != 0;
    const bool old_command = (combination & 32) != 0;
    const UpgradePlan plan = PlanUpgrade(
        {{kinds[a], kinds[b]}, {Mount(old_caller ? kOld : kNew)}, old_command ? kOld : kNew});
    const bool raised = a == 1 && b == 1;
    const bool all_old = a == 2 && b == 2 && old_caller && old_command;
    const bool all_new = a < 2 && b < 2 && !old_caller && !old_command;
    EXPECT_EQ(plan.state == UpgradeState::kCurrent, raised || all_old) << combination;
    EXPECT_EQ(plan.state == UpgradeState::kReady, all_new && !raised) << combination;
    EXPECT_EQ(plan.state == UpgradeState::kBlocked, !plan.blockers.empty()) << combination;
  }
}

TEST(UpgradePlanTest, NamesEveryBlocker) {
  const UpgradePlan plan =
      PlanUpgrade({{Node(kOld), SilentNode(), Node(kNew)}, {Mount(kOld)}, kOld});
  EXPECT_EQ(plan.level, 1);
  EXPECT_EQ(plan.target, 2);
  EXPECT_THAT(plan.blockers,
              ElementsAre("n1 runs Hexad 0.1.0, which does not speak level 2", "n2 is down",
                          "this command runs Hexad 0.1.0, which does not speak level 2",
                          "mount shop on h1 runs Hexad 0.1.0, which does not speak level 2"));
}

TEST(UpgradePlanTest, AnInterruptedFinishHasRaisedTheLevelAndCanBeRepeated) {
  const UpgradePlan plan = PlanUpgrade({{Node(kNew), Node(kNew, 2)}, {}, kNew});
  EXPECT_EQ(plan.state, UpgradeState::kReady);
  EXPECT_EQ(plan.level, 2);
  EXPECT_EQ(plan.target, 2);
}

TEST(UpgradePlanTest, OnlyCallersWithoutAConnectionAreWorthWaitingFor) {
  const proto::Caller idle = Mount(kOld, /*connected=*/false);
  EXPECT_TRUE(PlanUpgrade({{Node(kNew)}, {idle}, kNew}).may_clear_by_itself);
  EXPECT_FALSE(PlanUpgrade({{Node(kNew)}, {idle, Mount(kOld)}, kNew}).may_clear_by_itself);
  EXPECT_FALSE(PlanUpgrade({{Node(kOld)}, {idle}, kNew}).may_clear_by_itself);
  EXPECT_FALSE(PlanUpgrade({{Node(kNew)}, {}, kNew}).may_clear_by_itself);
}

TEST(UpgradePlanTest, EscapesWhatACallerSaysAboutItself) {
  EXPECT_EQ(CallerText({.kind = "\033[2J", .host = "h\n"}), "\\x1b[2J on h\\n");
}

}  // namespace
}  // namespace hexad::control
