#include "control/status/catch_up.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/launcher/picture_health.h"

namespace hexad::control {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

// Six nodes with one PG; the first `down` of them do not respond.
ClusterStatus SixNodes(int down = 0) {
  ClusterStatus cluster;
  PgPicture pg;
  for (int i = 0; i < 6; ++i) {
    NodePicture& node = cluster.nodes.emplace_back();
    node.id = "n" + std::to_string(i + 1);
    node.az = "abc"[i / 2];
    node.state = i < down ? NodeState::kSilent : NodeState::kUp;
    pg.membership.members.push_back({NodeId(node.id), AzId(node.az), Incarnation(1)});
  }
  cluster.volumes.push_back({.name = "main", .timeline = 1, .pgs = {pg}});
  return launcher::WithHealth(cluster);
}

TEST(CatchUpTest, AnyUnhealthyCopyHoldsUpItsNodeAndTheCluster) {
  ClusterStatus cluster = SixNodes();
  EXPECT_THAT(CatchUpObstacles(cluster, ""), IsEmpty());
  for (const CopyState state :
       {CopyState::kUnknown, CopyState::kBehind, CopyState::kFull, CopyState::kMissing,
        CopyState::kDamaged, CopyState::kAbsent, CopyState::kCutOff}) {
    cluster.health.pgs[0].members[2].faults[TimelineId(1)] = {.state = state};
    EXPECT_THAT(CatchUpObstacles(cluster, ""), ElementsAre(testing::StartsWith("n3 ")));
    EXPECT_EQ(CatchUpObstacles(cluster, "n3"), CatchUpObstacles(cluster, ""));
    EXPECT_THAT(CatchUpObstacles(cluster, "n4"), IsEmpty());
  }
  EXPECT_THAT(CatchUpObstacles(cluster, "n3"),
              ElementsAre("n3 does not hear its writer or its peers in 1 PG"));
}

TEST(CatchUpTest, ANodeNeedsAReadQuorumToCompareWith) {
  EXPECT_THAT(CatchUpObstacles(SixNodes(1), ""), ElementsAre("n1 does not respond"));
  EXPECT_THAT(CatchUpObstacles(SixNodes(3), "n6"), IsEmpty());
  EXPECT_THAT(CatchUpObstacles(SixNodes(4), "n6"),
              ElementsAre("too few nodes respond to tell what is missing"));
}

TEST(CatchUpTest, AWipedNodeIsNotReadyBeforeItVotes) {
  ClusterStatus cluster = SixNodes();
  cluster.nodes[0].state = NodeState::kAmnesiac;
  EXPECT_THAT(CatchUpObstacles(cluster, "n1"),
              ElementsAre("n1 is empty, and no compute has admitted it yet"));
  cluster.nodes[0].state = NodeState::kUp;
  cluster.nodes[0].abstains = true;
  EXPECT_THAT(CatchUpObstacles(cluster, "n1"), ElementsAre("n1 has no vote yet"));
}

TEST(CatchUpTest, AServerThatShouldRunNeedsItsStandbys) {
  ClusterStatus cluster = SixNodes();
  cluster.volumes[0].server = "redis";
  ServerStatus& status = cluster.volumes[0].server_status;
  EXPECT_THAT(ServerObstacles(cluster, {"main"}), IsEmpty()) << "it is stopped";
  status.stopped = false;
  EXPECT_THAT(ServerObstacles(cluster, {}), ElementsAre("redis on volume main is down"));
  status.state = ServerState::kUp;
  status.supervisors = {{.candidate = "h1", .active = true, .phase = "serving"}};
  EXPECT_THAT(ServerObstacles(cluster, {}), IsEmpty());
  EXPECT_THAT(ServerObstacles(cluster, {"main"}),
              ElementsAre("redis on volume main has no standby"));
  status.supervisors.push_back({.candidate = "h2", .phase = "standby", .stands_by = true});
  EXPECT_THAT(ServerObstacles(cluster, {"main"}), IsEmpty());
  status.supervisors.push_back({.candidate = "h3", .phase = "failed"});
  EXPECT_THAT(ServerObstacles(cluster, {}),
              ElementsAre("h3 does not stand by for redis on volume main (failed)"));
}

TEST(CatchUpTest, HealthThatWasNotCheckedIsAnObstacle) {
  ClusterStatus cluster = SixNodes();
  cluster.health = {};
  EXPECT_THAT(CatchUpObstacles(cluster, "n1"), testing::Not(IsEmpty()));
}

}  // namespace
}  // namespace hexad::control
