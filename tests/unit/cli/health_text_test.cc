// How status, doctor, the console and the guards treat unhealthy copies.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <sstream>

#include "cli/console/state_event.h"
#include "cli/status_view.h"
#include "control/repair/repair_cost.h"
#include "control/status/problems.h"
#include "launcher/plan.h"
#include "tests/unit/launcher/picture_health.h"

namespace hexad::cli {
namespace {

using control::CopyState;
using testing::ContainsRegex;
using testing::HasSubstr;
using testing::Not;

class HealthTextTest : public testing::Test {
 protected:
  static constexpr uint64_t kMain = 1;
  static constexpr uint64_t kClone = 2;

  HealthTextTest() {
    control::PgPicture pg;
    for (int i = 0; i < 6; ++i) {
      control::NodePicture& node = cluster_.nodes.emplace_back();
      node.id = "n" + std::to_string(i + 1);
      node.az = "abc"[i / 2];
      node.state = control::NodeState::kUp;
      pg.membership.members.push_back({NodeId(node.id), AzId(node.az), Incarnation(1)});
      pg.segments.push_back({.node = node.id});
    }
    cluster_.volumes.push_back(
        {.name = "main", .timeline = kMain, .writer = "compute", .pgs = {pg}});
    cluster_.volumes.push_back({.name = "clone", .timeline = kClone});
    cluster_.compute = launcher::ProcessState::kUp;
    cluster_ = launcher::WithHealth(cluster_);
  }

  void SetFault(const std::vector<int>& nodes, uint64_t timeline, const compute::CopyFault& fault) {
    for (const int n : nodes)
      cluster_.health.pgs[0].members[n - 1].faults[TimelineId(timeline)] = fault;
    cluster_.unhealthy = control::ListUnhealthyCopies(cluster_);
  }
  std::string Doctor() const {
    const auto problems = control::FindProblems(cluster_, control::Topic::kStorage);
    std::ostringstream out;
    for (const process::Problem& problem : problems) {
      out << control::NameOf(problem.severity) << ": " << problem.what << " | " << problem.why
          << " | " << problem.next << "\n";
    }
    return out.str();
  }
  bool MayKill(const std::set<std::string>& nodes) const {
    return !launcher::Costs{control::CostOfLosing(cluster_, nodes)}.BreakAPromise();
  }
  std::string WipeRefusal(const std::string& node) const {
    return std::string(control::CostOfWipe(cluster_, {node}, node).Check(false).message());
  }

  control::ClusterStatus cluster_;
};

TEST_F(HealthTextTest, AMissingCopyIsNamedAndCostsOnlyItsVolume) {
  EXPECT_EQ(Doctor(), "");
  SetFault({5, 6}, kClone, {.state = CopyState::kMissing, .readable = false});
  const auto status = StatusJson(cluster_);
  EXPECT_EQ(status["volumes"][0]["write_quorum"]["up"], 6);
  EXPECT_EQ(status["volumes"][1]["write_quorum"]["up"], 4);
  EXPECT_EQ(status["can_lose"]["write"]["nodes"], 0);
  EXPECT_EQ(status["unhealthy_copies"][1]["node"], "n6");
  std::ostringstream text;
  PrintStatus(cluster_, {.folder = ".hexad"}, text);
  for (const std::string& said :
       {Doctor(), text.str(), console::StateOf(cluster_, {}, "main", {}).dump()}) {
    EXPECT_THAT(said, HasSubstr("n5's copy of clone is missing"));
  }
  EXPECT_FALSE(MayKill({"n1"}));
  EXPECT_TRUE(MayKill({"n5", "n6"}));
}

TEST_F(HealthTextTest, ARebuildIsAProblemOnlyIfItStalls) {
  quorum::FillProgress& rebuild = cluster_.health.pgs[0].members[0].rebuild;
  rebuild.pages = 100;
  rebuild.pages_left = 60;
  SetFault({1}, kMain, {CopyState::kBehind});
  EXPECT_THAT(Doctor(), HasSubstr("note: n1's copy of main is behind; rebuilding, 40 %"));
  rebuild.trouble = "no source";
  SetFault({1}, kMain, {CopyState::kBehind});
  EXPECT_THAT(Doctor(), ContainsRegex("problem: .*stalled . no source .*logs n1"));
}

TEST_F(HealthTextTest, HistoryIsGivenUpOnlyIfEveryCopyIsDamaged) {
  cluster_.health.pgs[0].members[0].rebuild.pages = 100;
  cluster_.health.pgs[0].members[0].rebuild.trouble = "no source";
  SetFault({1}, kMain, {CopyState::kDamaged, quorum::CopyDamage::kPages});
  EXPECT_THAT(Doctor(), Not(HasSubstr("shorten the retention")));
  SetFault({2, 3, 4, 5, 6}, kMain, {CopyState::kDamaged, quorum::CopyDamage::kPages});
  EXPECT_THAT(Doctor(), HasSubstr("shorten the retention"));
}

TEST_F(HealthTextTest, AServerWithStandbysHasTheLinksOfItsZone) {
  control::VolumePicture& volume = cluster_.volumes[0];
  volume.server = "postgres";
  volume.server_status.links = "servers-a";
  for (const char* node : {"n1", "n2", "n3"})
    cluster_.faults.links.Set({"bench", node}, {.cut = true});
  cluster_.faults.links.Set({"servers-a", "n6"}, {.cut = true});
  EXPECT_EQ(control::SlackOf(volume, cluster_).up, 5);
}

TEST_F(HealthTextTest, AVolumeThatIsShortOfHealthyCopiesKeepsThem) {
  SetFault({1, 2, 3}, kMain, {CopyState::kDamaged, quorum::CopyDamage::kPages});
  EXPECT_TRUE(control::SlackOf(cluster_.volumes[0], cluster_).can_write);
  EXPECT_FALSE(MayKill({"n4"}));
  EXPECT_TRUE(MayKill({"n1"}));
}

TEST_F(HealthTextTest, ADamagedNodeIsNotWipedWhileAnotherVolumeNeedsIt) {
  SetFault({1}, kMain, {CopyState::kDamaged, quorum::CopyDamage::kPermanent});
  EXPECT_THAT(Doctor(), ContainsRegex("problem: n1's copy of main is damaged.*wipe n1"));
  EXPECT_EQ(WipeRefusal("n1"), "");
  SetFault({2, 3, 4, 5, 6}, kClone, {.state = CopyState::kMissing, .readable = false});
  EXPECT_THAT(WipeRefusal("n1"), HasSubstr("volume clone would have no healthy copy"));
}

TEST_F(HealthTextTest, ADiskThatCorruptsWritesIsAProblemAlsoWithoutARebuild) {
  cluster_.nodes[1].corrupts_writes = true;
  EXPECT_THAT(Doctor(), HasSubstr("problem: n2's disk corrupts"));
}

TEST_F(HealthTextTest, AWipeDoesNotRelyOnNodesThatWereJustCutOff) {
  for (const char* node : {"n5", "n6"}) cluster_.faults.links.Set({"compute", node}, {.cut = true});
  EXPECT_THAT(WipeRefusal("n1"), HasSubstr("volume main would have 3 of 6"));
  EXPECT_EQ(WipeRefusal("n5"), "");
}

TEST_F(HealthTextTest, NothingIsWipedWhileAVolumeIsUnaccountedFor) {
  cluster_.names_checked = false;
  EXPECT_THAT(WipeRefusal("n1"), HasSubstr("names cannot be read"));
  EXPECT_THAT(Doctor(), HasSubstr("not checked"));
  cluster_.health.vanished = {"clone"};
  EXPECT_THAT(WipeRefusal("n1"), HasSubstr("last copy of volume clone"));
  EXPECT_THAT(Doctor(), ContainsRegex("complete copy of clone.*recover"));
}

TEST_F(HealthTextTest, FullSpaceAllowsOnlyDeletionsAndNamesTheReserve) {
  const auto status = [this] {
    std::ostringstream out;
    PrintStatus(cluster_, {}, out);
    return out.str();
  };
  cluster_.volumes[0].server = "postgres";
  cluster_.volumes[0].server_status.stopped = false;
  cluster_.nodes[0].space = cluster_.nodes[1].space = {.free_bytes = 40, .reserve_bytes = 100};
  EXPECT_THAT(status(), HasSubstr("and still write"));
  EXPECT_THAT(Doctor(), Not(HasSubstr("--use-reserve")));
  cluster_.nodes[2].space = cluster_.nodes[0].space;
  EXPECT_THAT(status(), HasSubstr("Write quorum 4/6 for deletions only"));
  EXPECT_THAT(status(), Not(HasSubstr("and still write")));
  EXPECT_THAT(Doctor(), HasSubstr("hexad postgres main --use-reserve"));
  cluster_.volumes[0].server_status.stopped = true;
  EXPECT_THAT(Doctor(), Not(HasSubstr("--use-reserve")));
}

TEST_F(HealthTextTest, UncheckedServersAreAProblemOfTheirOwn) {
  cluster_.servers_error = "two voters respond";
  EXPECT_THAT(Doctor(), HasSubstr("database servers were not checked"));
  EXPECT_THAT(Doctor(), Not(HasSubstr("Repairs wait")));
}

TEST_F(HealthTextTest, NodesAndOrphansAreNamedWithTheNextCommand) {
  cluster_.nodes[0].state = control::NodeState::kQuarantined;
  cluster_.nodes[1].rollback = quorum::Rollback{NodeId("n6"), true};
  cluster_.nodes[2].state = control::NodeState::kMisaddressed;
  cluster_.nodes[2].responds_as = "n4";
  cluster_.health.orphans.emplace_back().timeline = TimelineId(0xab);
  for (const char* line : {"n1 is quarantined[^\n]*recover", "data loss: n2[^\n]*restart n2",
                           "address of n3 leads to n4[^\n]*restart n3",
                           "note: [^\n]*drop --timeline 00000000000000ab"}) {
    EXPECT_THAT(Doctor(), ContainsRegex(line));
  }
}

}  // namespace
}  // namespace hexad::cli
