// What a segment reports about writer leases after renewals, restarts and membership changes.
#include <gtest/gtest.h>

#include "tests/unit/node_under_test.h"

namespace hexad::storage_node {
namespace {

using quorum::LeaseAction;

class SegmentLeaseTest : public testing::Test {
 protected:
  void SetUp() override {
    node_.Open();
    node_.Tick();
    node_.Tick();
  }
  quorum::Polled PollAs(uint32_t epoch, LeaseAction action) {
    quorum::Envelope to = node_.To(Epoch(epoch));
    to.membership_epoch = membership_;
    return std::get<quorum::Polled>(node_.Ask(quorum::Poll{to, 1, true, action}));
  }
  uint32_t IdleMs() { return PollAs(2, LeaseAction::kAwait).lease_idle_ms; }

  NodeUnderTest node_;
  MembershipEpoch membership_{1};
};

TEST_F(SegmentLeaseTest, ARenewalWritesNothing) {
  const quorum::Poll poll{node_.To(Epoch(1)), 1, true, LeaseAction::kRenew};
  const auto effects = node_.Step(RequestReceived{kConn, poll});
  ASSERT_EQ(effects.size(), 1U);
  EXPECT_TRUE(std::holds_alternative<Reply>(effects.front()));
}

TEST_F(SegmentLeaseTest, AFencedWriterCannotRenew) {
  PollAs(1, LeaseAction::kRenew);
  node_.Ask(quorum::Seal{node_.To(Epoch(2))});
  node_.Tick(Duration::Millis(700));
  EXPECT_EQ(PollAs(1, LeaseAction::kRenew).from.epoch, Epoch(2));
  EXPECT_EQ(IdleMs(), 700U);
}

TEST_F(SegmentLeaseTest, AClosedStreamShortensNothing) {
  PollAs(1, LeaseAction::kRenew);
  node_.Do(StreamClosed{kConn});
  EXPECT_EQ(IdleMs(), 0U);
}

TEST_F(SegmentLeaseTest, ARestartCountsAsARenewal) {
  ASSERT_TRUE(node_.Start().ok());
  node_.Tick(Duration());
  node_.Tick(Duration::Millis(300));
  EXPECT_EQ(IdleMs(), 300U);
}

TEST_F(SegmentLeaseTest, ANewMembershipCountsAsARenewal) {
  EXPECT_EQ(IdleMs(), 2000U);
  quorum::Membership next = node_.Members();
  next.epoch = membership_ = MembershipEpoch(2);
  node_.Do(RequestReceived{kConn, quorum::Install{node_.To(Epoch(1)), next}});
  EXPECT_EQ(IdleMs(), 0U);
}

TEST_F(SegmentLeaseTest, AReturnNeedsAKnownEpochButNoCurrentMembership) {
  EXPECT_EQ(PollAs(9, LeaseAction::kReturn).lease_returned, EpochId::Root());
  quorum::Poll poll{node_.To(Epoch(1)), 0, true, LeaseAction::kReturn};
  poll.to.membership_epoch = MembershipEpoch(7);
  EXPECT_EQ(Reason(node_.Ask(poll)), quorum::RefusalReason::kStaleMembership);
  EXPECT_EQ(PollAs(2, LeaseAction::kAwait).lease_returned, Epoch(1));
}

}  // namespace
}  // namespace hexad::storage_node
