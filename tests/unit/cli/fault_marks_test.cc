// Which faults of the journal last, compared with what the cluster suffers now.
#include "cli/status/fault_marks.h"

#include <gmock/gmock.h>

#include <map>

#include "cli/faults/end_fault.h"

namespace hexad::cli {
namespace {

using launcher::FaultEntry;
using launcher::ProcessState;

SufferedNow Now(const std::map<std::string, ProcessState>& states,
                const launcher::FaultsInForce& faults = {}) {
  return {.state_of =
              [states](const std::string& process) {
                const auto known = states.find(process);
                return known == states.end() ? ProcessState::kUp : known->second;
              },
          .faults = faults};
}

TEST(FaultMarks, AKillOfAZoneLastsUntilTheLastNodeIsBack) {
  const FaultEntry kill{.what = "kill", .target = "az:b", .processes = {"n3", "n4"}};
  EXPECT_TRUE(Lasts(kill, Now({{"n3", ProcessState::kDown}, {"n4", ProcessState::kDown}})));
  EXPECT_TRUE(Lasts(kill, Now({{"n4", ProcessState::kDown}})));
  EXPECT_FALSE(Lasts(kill, Now({{"n1", ProcessState::kDown}})));
  const FaultEntry pause{.what = "pause", .target = "n3", .processes = {"n3"}};
  EXPECT_TRUE(Lasts(pause, Now({{"n3", ProcessState::kPaused}})));
  EXPECT_FALSE(Lasts(pause, Now({{"n3", ProcessState::kDown}})));
}

TEST(EndFault, LeavesWhatOtherFaultsSet) {
  const FaultEntry cut{.what = "cut", .processes = {"n1"}, .from = {"n2", "n3"}};
  const FaultEntry one_way{.what = "cut", .processes = {"n3"}, .from = {"n1"}, .one_way = true};
  launcher::FaultsInForce now;
  now.links.Set({"n1", "n2"}, {.cut = true, .delay_us = 500});
  now.links.Set({"n1", "n3"}, {.cut = true});
  now.links.Set({"n3", "n1"}, {.cut = true});
  const faults::LinkRules links = FaultsAfter(cut, {one_way}, now).links;
  EXPECT_EQ(links.rules.size(), 2U);
  EXPECT_EQ(links.Of("n1", "n2"), faults::LinkRule{.delay_us = 500});
  EXPECT_TRUE(links.Of("n3", "n1").cut);

  const FaultEntry slow{.what = "slow", .processes = {"n1"}, .disk_us = 9, .net_us = 500};
  now.disks = {{.node = "n1", .sync_delay_us = 9, .full = true}};
  const auto after = FaultsAfter(slow, {{.what = "slow", .processes = {"n2"}, .net_us = 1}}, now);
  EXPECT_EQ(after.links.Of("n1", "n2").delay_us, 1U);
  EXPECT_THAT(after.disks, testing::ElementsAre(testing::FieldsAre("n1", 0, true, false)));
}

TEST(FaultMarks, ACutLastsWhileALinkBetweenItsSidesIsCut) {
  const FaultEntry cut{
      .what = "cut", .target = "n1", .processes = {"n1"}, .from = {"n2", "compute"}};
  launcher::FaultsInForce faults;
  faults.links.Set({"n1", "n3"}, {.cut = true});
  faults.links.Set({"compute", "n1"}, {.delay_us = 5});
  EXPECT_FALSE(Lasts(cut, Now({}, faults)));
  faults.links.Set({"compute", "n1"}, {.cut = true});
  EXPECT_TRUE(Lasts(cut, Now({}, faults)));
}

TEST(FaultMarks, ASlownessLastsUntilItIsChanged) {
  const FaultEntry slow{
      .what = "slow", .target = "n1", .processes = {"n1"}, .disk_us = 50'000, .net_us = 20'000};
  launcher::FaultsInForce faults;
  faults.disks = {{.node = "n1", .sync_delay_us = 90'000}, {.node = "n2", .sync_delay_us = 50'000}};
  EXPECT_FALSE(Lasts(slow, Now({}, faults)));
  faults.links.Set({"n1", "compute"}, {.delay_us = 20'000});
  EXPECT_TRUE(Lasts(slow, Now({}, faults)));
  faults.links = {};
  faults.disks[0].sync_delay_us = 50'000;
  EXPECT_TRUE(Lasts(slow, Now({}, faults)));
}

TEST(FaultMarks, ARestartAndAWipeAreOverAtOnce) {
  EXPECT_FALSE(Lasts({.what = "restart", .processes = {"n1"}}, Now({})));
  EXPECT_FALSE(Lasts({.what = "wipe", .processes = {"n1"}}, Now({})));
}

}  // namespace
}  // namespace hexad::cli
