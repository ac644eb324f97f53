// What status, doctor and the console say of a repair and of slow nodes, from pictures made by hand.
#include "control/status/repair_text.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <sstream>

#include "cli/console/state_event.h"
#include "cli/status_view.h"
#include "cli/verify/compare.h"
#include "compute/host/ack_times.h"
#include "control/status/problems.h"
#include "control/status/slow_nodes.h"
#include "quorum/sets/membership_change.h"
#include "tests/unit/launcher/picture_health.h"

namespace hexad::cli {
namespace {

using control::NodeTimes;
using control::Slowness;
using launcher::WithHealth;
using testing::HasSubstr;

class RepairTextTest : public testing::Test {
 protected:
  RepairTextTest() {
    control::PgPicture pg;
    for (int i = 0; i < 6; ++i) AddMember(pg, AddNode("abc"[i / 2]));
    cluster_.volumes.push_back({.name = "main", .pgs = {pg}});
    cluster_.compute = launcher::ProcessState::kUp;
    cluster_.compute_answers = true;
  }

  control::NodePicture& AddNode(char az) {
    control::NodePicture& node = cluster_.nodes.emplace_back();
    node.id = "n" + std::to_string(cluster_.nodes.size());
    node.az = az;
    node.state = control::NodeState::kUp;
    node.founder = cluster_.nodes.size() <= 6;
    return node;
  }
  static void AddMember(control::PgPicture& pg, const control::NodePicture& node) {
    pg.membership.members.push_back({NodeId(node.id), AzId(node.az), Incarnation(1)});
    pg.segments.push_back({.node = node.id, .state = control::NodeState::kUp});
  }
  control::PgPicture& pg() { return cluster_.volumes[0].pgs[0]; }
  // A disk of this node joins for n6's.
  void StartFilling(control::NodePicture& node) {
    pg().membership =
        *quorum::StartFilling(pg().membership, 5, {NodeId(node.id), AzId("c"), Incarnation(2)});
    pg().segments[5].whole = node.id != "n6";
    pg().segments.push_back(
        {.node = node.id, .state = control::SegmentCondition::kFilling, .whole = false});
    node.filling = {.percent = 41, .bytes_per_s = 52'000'000, .left_s = 18};
    node.pgs = 12;
    node.pgs_to_fill = 3;
    pg().replacing = {{.leaving = "n6", .joining = node.id, .fill = *node.filling}};
  }
  control::VolumeSlack Slack(const std::set<std::string>& lost = {}) const {
    return control::SlackOf(cluster_.volumes[0], WithHealth(cluster_), lost);
  }
  std::string Status() const {
    std::ostringstream out;
    PrintStatus(WithHealth(cluster_), {.folder = ".hexad"}, out);
    return out.str();
  }
  std::string Doctor() const {
    const auto problems = control::FindProblems(cluster_, control::Topic::kRepairs);
    std::string text;
    for (const process::Problem& problem : problems) {
      text += control::NameOf(problem.severity) + (": " + problem.what) + " | " + problem.why +
              " | " + problem.next + "\n";
    }
    return text;
  }

  control::ClusterStatus cluster_;
};

TEST_F(RepairTextTest, AWholeClusterHasNothingToTell) {
  EXPECT_THAT(Status(), testing::Not(HasSubstr("Repair")));
  EXPECT_EQ(Doctor(), "");
  EXPECT_TRUE(console::StateOf(WithHealth(cluster_), {}, "main", {})["repair"].is_null());
}

TEST_F(RepairTextTest, ANodeWithANewDiskIsUpAndCountsForNothing) {
  StartFilling(cluster_.nodes[5]);
  EXPECT_THAT(Status(), HasSubstr("filling 41 %"));
  EXPECT_THAT(Status(),
              HasSubstr("Repair: n6 is rebuilding 3 of 12 PGs, 41 %, 52 MB/s, 18 s left.\n"));
  EXPECT_THAT(Status(), HasSubstr("4/6 ok (5 up)   Read quorum 3/6 ok   copies below 6: on n6"));
  EXPECT_THAT(Status(),
              HasSubstr("any 1 node and still write; any 2 nodes or one AZ and still read"));
  EXPECT_FALSE(Slack({"n1", "n2"}).can_write);
  EXPECT_EQ(StatusJson(WithHealth(cluster_))["volumes"][0]["pgs"][0]["replacing"].dump(),
            R"([{"leaving":"n6","joining":"n6","both":false,"percent":41,)"
            R"("bytes_per_s":52000000,"left_s":18,"trouble":null}])");
  const auto state = console::StateOf(WithHealth(cluster_), {}, "main", {});
  EXPECT_EQ(state["nodes"][5]["filling"], 41);
  EXPECT_EQ(state["repair"]["percent"], 41);
  EXPECT_EQ(state["tolerance"]["losses"][0]["writes"], "continue") << "five copies count";
  EXPECT_EQ(state["tolerance"]["losses"][1]["writes"], "stop") << "and not six";
}

TEST_F(RepairTextTest, AMoveCostsNothingUntilBothSetsCount) {
  StartFilling(AddNode('c'));
  EXPECT_TRUE(Slack({"n1", "n2", "n7"}).can_write);
  EXPECT_THAT(Status(), HasSubstr("copies below 6: none"));

  pg().membership = quorum::CountBoth(pg().membership, 5);
  EXPECT_EQ(Slack().up, 5) << "the new set lacks n7 until it is whole";
  EXPECT_FALSE(Slack({"n1", "n2"}).can_write);
  pg().segments[6].whole = true;
  EXPECT_EQ(Slack().up, 6);
  EXPECT_EQ(Slack().of, 6);
  EXPECT_TRUE(Slack({"n1", "n6", "n7"}).can_write);
  EXPECT_FALSE(Slack({"n1", "n2", "n7"}).can_write) << "four of seven are not four of each set";
}

TEST_F(RepairTextTest, AnAbstainingDiskHoldsItsCopyAndHasNoVote) {
  cluster_.nodes[5].abstains = true;
  EXPECT_EQ(Slack().write.nodes, 1);
  const control::VolumeCost cost =
      control::CostOfLosing(WithHealth(cluster_), {"n1", "n2"}).front();
  EXPECT_FALSE(cost.BreaksWrite());
  EXPECT_TRUE(cost.BreaksVotes());
  EXPECT_FALSE(control::CostOfLosing(WithHealth(cluster_), {"n5", "n6"}).front().BreaksVotes());
  cluster_.silent = {"n1", "n2", "n3"};
  EXPECT_THAT(control::CheckVolumesKnown(WithHealth(cluster_)).ToString(),
              HasSubstr("n6 (a new disk)"));
}

TEST_F(RepairTextTest, DoctorSaysWhatHappensNextAndWhatToType) {
  using For = control::RepairWait::For;
  StartFilling(cluster_.nodes[5]);
  cluster_.nodes[5].filling->trouble = "no source answers";
  cluster_.nodes[0].silent_ms = 240'000;
  cluster_.nodes[0].replaced_in_ms = 360'000;
  cluster_.nodes[1].held_for_ms = 3'000'000;
  cluster_.nodes[2].drained = true;
  cluster_.waits = {{1, "main/3", "n1", For::kDisk, "AZ a has no other node"},
                    {2, "main/4", "", For::kRecover, "too many disks are gone"},
                    {3, "main/5", "", For::kRecover, "too many disks are gone"}};
  for (const char* line :
       {"n1 has been unreachable for 4 min \\| in 6 min it will be replaced.*restart n1.*hold n1 "
        "--for 1h",
        "problem: the rebuild of n6 is stalled at 41 % \\| no source answers \\| [^|]*logs n6",
        "problem: PG main/3 waits for a disk \\| AZ a has no other node \\| [^|]*wipe n1",
        "problem: 2 PGs wait for hexad recover \\| too many disks are gone \\| hexad[^|]* "
        "recover"}) {
    EXPECT_THAT(Doctor(), testing::ContainsRegex(line));
  }
  EXPECT_THAT(Status(), HasSubstr("up, held for 50 min"));
  EXPECT_THAT(Status(), HasSubstr("up, drained"));
}

TEST_F(RepairTextTest, ASlowNodeIsNamedWithItsFigure) {
  cluster_.nodes[2].slow = {Slowness::Of::kDisk, 52'000, 900};
  const std::string figure = "a synced write takes 52 ms, on its peers 0.9 ms";
  EXPECT_THAT(Status(), HasSubstr("Slow: n3 has a slow disk: " + figure));
  EXPECT_THAT(Doctor(), HasSubstr(figure));
  EXPECT_EQ(StatusJson(WithHealth(cluster_))["nodes"][2]["slow"].dump(),
            R"({"what":"disk","us":52000,"peers_us":900})");
  EXPECT_THAT(console::StateOf(WithHealth(cluster_), {}, "main", {})["nodes"][2]["slow"].dump(),
              HasSubstr(figure));
}

TEST(ExcusedCopyTest, ADiskThatFillsIsNoDifference) {
  std::vector<SegmentCopy> copies(2);
  copies[0].answered = true;
  EXPECT_NE(DifferenceOf(copies), "");
  copies[1].excused = true;
  EXPECT_EQ(DifferenceOf(copies), "");
}

// One node among five peers whose writes take 2 ms, at worst 80, and whose acks take 5.
std::optional<Slowness> AmongPeers(const NodeTimes& node) {
  std::vector<NodeTimes> nodes(6, {100, 2'000, 80'000, 0, 3'000, 5'000});
  nodes[0] = node;
  const auto found = control::FindSlowNodes(nodes);
  for (size_t i = 1; i < found.size(); ++i) EXPECT_FALSE(found[i].has_value());
  return found[0];
}

TEST(SlowNodesTest, SingleDelaysAndSmallDifferencesAreNoAlarm) {
  EXPECT_FALSE(AmongPeers({100, 2'000, 900'000, 400'000, 3'000, 200'000}));
  EXPECT_FALSE(AmongPeers({100, 12'000, 80'000, 0, 16'000, 18'000}));
  EXPECT_FALSE(AmongPeers({1, 70'000, 70'000, 0, 0, 0})) << "its peers had such a write too";
  EXPECT_FALSE(AmongPeers({}));
  const std::vector<NodeTimes> all_stuck(6, {0, 0, 0, 5'000'000, 0, 0});
  EXPECT_FALSE(control::FindSlowNodes(all_stuck)[0]);
}

TEST(SlowNodesTest, TheDiskIsBlamedBeforeTheLink) {
  const auto found = [](const NodeTimes& node) {
    const Slowness slow = AmongPeers(node).value_or(Slowness());
    return std::tuple(slow.of, slow.us, slow.peers_us);
  };
  EXPECT_EQ(found({50, 52'000, 60'000, 0, 55'000, 90'000}),
            std::tuple(Slowness::Of::kDisk, 52'000, 2'000));
  EXPECT_EQ(found({0, 0, 0, 3'000'000, 0, 0}), std::tuple(Slowness::Of::kDisk, 3'000'000, 2'000));
  EXPECT_EQ(found({100, 2'000, 9'000, 0, 43'000, 45'000}),
            std::tuple(Slowness::Of::kAcks, 45'000, 5'000));
}

TEST(AckTimesTest, CountsEachAckOnceAndForgetsOldOnes) {
  compute::VolumeStatus volume;
  auto& member = volume.pgs.emplace_back().members.emplace_back();
  compute::AckTimes times;
  Instant now;
  const auto look = [&](int64_t ack_ms) {
    member.last_ack = Duration::Millis(ack_ms);
    now = now + Duration::Millis(250);
    times.Look(volume, now);
    return times.Of(volume.pgs[0].pg, member.node);
  };
  for (const int ms : {900, 900, 900, 900, 900, 4, 2, 3}) EXPECT_FALSE(look(ms));
  const auto figures = look(5);
  ASSERT_TRUE(figures);
  EXPECT_EQ(figures->fastest, Duration::Millis(2));
  EXPECT_EQ(figures->median, Duration::Millis(4));
  now = now + compute::AckTimes::kForgottenAfter;
  EXPECT_FALSE(look(5));
}

}  // namespace
}  // namespace hexad::cli
