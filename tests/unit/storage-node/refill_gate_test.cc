// A recovery's catch-up must not take a lagging node past its memory limit.
#include "storage-node/log/refill_gate.h"

#include "tests/unit/node_under_test.h"

namespace hexad::storage_node {
namespace {

using quorum::PgPath;
using quorum::RefusalReason;

// Epoch 1 wrote 1..9, of which this segment has 1..4. It has no log of epoch 2, which epoch 3 recovers.
class LaggingSegment : public ::testing::Test, public NodeUnderTest {
 protected:
  static constexpr size_t kLimit = 4096;
  static constexpr int kRecordsPerPart = 10;
  static constexpr size_t kMaxPartBytes = 1024;
  static constexpr int kManyParts = 100;

  LaggingSegment() {
    options.hot_log_limit_bytes = kLimit;
    EXPECT_TRUE(Start().ok());
    Open();
    Ask(Append(Box(Epoch(1), Lsn(1), 4, Lsn())));
  }

  void Recover(const PgPath& parent) {
    Ask(BeginOf(parent));
    Ask(Tell(Epoch(2), Lsn(100'000)));
    Ask(quorum::Seal{To(Epoch(3))});
    Tick();
    Do(PeerAnswered{asks.at(0).peer, pg, timeline, std::nullopt});  // sealed peers send no head
    asks.clear();
    Drain();
    EXPECT_EQ(hot_bytes(), 0U);
  }
  void Drain() {
    while (!coalesces.empty()) RunCoalesce();
  }
  // Sends parts of epoch 2 until one is refused. Returns how many were stored.
  int RefillUntilRefused() {
    for (int stored = 0; stored < kManyParts; ++stored) {
      const Lsn scl = page_tail[PageNo(1)] = core->Describe(now).at(0).scl;
      const auto part = Box(Epoch(2), std::max(scl.Next(), Lsn(2001)), kRecordsPerPart, scl);
      const auto refusal = Reason(Ask(quorum::Refill{To(Epoch(3)), PgPath(), {part.bytes}}));
      if (!refusal.has_value()) continue;
      EXPECT_EQ(refusal, RefusalReason::kOverloaded);
      return stored;
    }
    return kManyParts;
  }
  void GossipOfTheBranch(Lsn first, int count) {
    quorum::GossipFill fill;
    fill.from = To(Epoch(2));
    fill.branch = Epoch(2);
    fill.boxcars = {Box(Epoch(1), first, count, first.Prev(), PageNo(2)).bytes};
    Do(PeerAnswered{NodeId("n2"), pg, timeline, std::move(fill)});
    Drain();
  }
  size_t hot_bytes() const { return core->Describe(now).at(0).hot_log_bytes; }

  PgPath Reopened() const { return First().Fork(Epoch(2), Lsn(4), Lsn(2001), Lsn(4)); }
  PgPath WithBranch() const {
    return *First().TryBacktrack(First(), Epoch(2), {Lsn(4), Lsn(4)}, Lsn(2001), {Lsn(9), Lsn(9)});
  }
};

TEST_F(LaggingSegment, RefillsWaitForTheCoalescer) {
  Recover(Reopened());
  for (int round = 0; round < 5; ++round) {
    EXPECT_GT(RefillUntilRefused(), 0);
    EXPECT_LT(hot_bytes(), 2 * kLimit + kMaxPartBytes);
    Drain();
  }
}

TEST_F(LaggingSegment, RefillsDoNotWaitForACoalescerThatFails) {
  Recover(Reopened());
  ASSERT_LT(RefillUntilRefused(), kManyParts);
  Do(Coalesced{coalesces.back().ticket, absl::ResourceExhaustedError("the disk is full")});
  EXPECT_EQ(RefillUntilRefused(), kManyParts);
}

TEST_F(LaggingSegment, RefillsWaitWhileGossipFetchesABranch) {
  Recover(WithBranch());
  RefillUntilRefused();
  EXPECT_LT(hot_bytes(), kLimit + kMaxPartBytes);
  Tick(RefillGate::kGossipTimeout);
  ASSERT_EQ(asks.size(), 1U);
  EXPECT_EQ(asks[0].ask.branch, Epoch(2));

  GossipOfTheBranch(Lsn(5), 2);
  EXPECT_EQ(RefillUntilRefused(), 0) << "progress restarts the timeout";
  GossipOfTheBranch(Lsn(7), 3);
  EXPECT_EQ(hot_bytes(), 0U);
  EXPECT_GT(RefillUntilRefused(), 0);
}

TEST_F(LaggingSegment, RefillsContinueIfNoPeerSendsTheBranch) {
  Recover(WithBranch());
  ASSERT_LT(RefillUntilRefused(), kManyParts);
  Tick(RefillGate::kGossipTimeout);
  EXPECT_EQ(RefillUntilRefused(), kManyParts);
  GossipOfTheBranch(Lsn(5), 2);
  EXPECT_EQ(RefillUntilRefused(), kManyParts) << "gossip has no room left to finish the branch";
}

TEST_F(LaggingSegment, ARefillOfTheMissingBranchDoesNotWait) {
  Recover(WithBranch());
  ASSERT_LT(RefillUntilRefused(), kManyParts);
  const auto rest = Box(Epoch(1), Lsn(5), 5, Lsn(4), PageNo(2));
  EXPECT_EQ(Reason(Ask(quorum::Refill{To(Epoch(3)), First(), {rest.bytes}})), std::nullopt);
}

TEST_F(LaggingSegment, ServesABranchWhileItIsSealed) {
  Recover(WithBranch());
  quorum::GossipAsk ask{To(Epoch(2)), NodeId("n2"), Lsn()};
  ask.branch = Epoch(2);
  EXPECT_TRUE(std::holds_alternative<ServeGossip>(Do(GossipAsked{CallId(4), ask}).at(0)));
}

}  // namespace
}  // namespace hexad::storage_node
