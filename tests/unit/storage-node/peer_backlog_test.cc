// How much coalesced log a copy keeps for members that lack it.
#include "storage-node/core/retention/peer_backlog.h"

#include <gtest/gtest.h>

namespace hexad::storage_node {
namespace {

class PeerBacklogTest : public testing::Test {
 protected:
  static constexpr uint64_t kBudget = 250;

  // Each step is 10 LSNs and 100 bytes. Three peers follow the log; `e` and `f` stay where they are.
  Lsn Write(int steps, uint64_t budget = kBudget) {
    for (int i = 0; i < steps; ++i) {
      CoalescePlan plan;
      plan.up_to = end_ = Lsn(end_.value() + 10);
      plan.boxcars.emplace_back().bytes = BytesRef::Own(std::string(100, 'x'));
      plan.boxcars.back().header.last_lsn = end_;
      for (const char* peer : {"b", "c", "d"}) scls_[NodeId(peer)] = end_;
      backlog_.OnCoalescing(plan);
      backlog_.OnDeleting(backlog_.NeededAbove(scls_, 4, budget));
    }
    return backlog_.deleted_to();
  }

  PeerBacklog backlog_;
  PeerBacklog::Scls scls_ = {{NodeId("e"), Lsn::None()}, {NodeId("f"), Lsn::None()}};
  Lsn end_;
};

TEST_F(PeerBacklogTest, KeepsLogForAnAbsentMemberOnlyWithinTheBudget) {
  EXPECT_EQ(Write(2), Lsn::None());
  EXPECT_EQ(Write(1), Lsn(30));
  EXPECT_EQ(Write(1), Lsn(40)) << "later log is of no use to it";
}

TEST_F(PeerBacklogTest, ARebuiltMemberGetsLogAgain) {
  Write(5);
  scls_[NodeId("e")] = Lsn(50);
  EXPECT_EQ(Write(2), Lsn(50));
  scls_[NodeId("e")] = Lsn::None();  // a new epoch: nobody has reported yet
  EXPECT_EQ(backlog_.NeededAbove(scls_, 4, kBudget), Lsn::None());
  EXPECT_EQ(Write(1), Lsn(80));
}

TEST_F(PeerBacklogTest, NeverDeletesWhatAWriteQuorumHasNotReported) {
  Write(1, /*budget=*/1000);
  const Lsn stalled = end_;
  Write(4, /*budget=*/1000);
  scls_[NodeId("d")] = stalled;
  EXPECT_EQ(backlog_.NeededAbove(scls_, 4, /*budget=*/0), stalled);
  scls_[NodeId("d")] = Lsn::None();
  EXPECT_EQ(backlog_.NeededAbove(scls_, 4, /*budget=*/0), Lsn::None());
}

TEST_F(PeerBacklogTest, CountsLogFromBeforeTheStart) {
  end_ = Lsn(500);
  backlog_.OnCounted(end_, 200);
  EXPECT_EQ(Write(1), Lsn(510));
}

TEST_F(PeerBacklogTest, TheWindowEndsAtACoalescingAndSurvivesMerging) {
  Write(1000, UINT64_MAX);
  EXPECT_EQ(backlog_.WindowStart(250), Lsn(9980));
  EXPECT_EQ(backlog_.WindowStart(100'000), Lsn::None());
  EXPECT_NE(backlog_.WindowStart(99'999), Lsn::None());
}

}  // namespace
}  // namespace hexad::storage_node
