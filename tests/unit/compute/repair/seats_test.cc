// Seats move between nodes, and no register loses a decided value.
#include "compute/repair/core/seats.h"

#include <gtest/gtest.h>

#include "compute/repair/healing.h"
#include "compute/repair/repairer.h"
#include "storage-node/log/segment_state.h"
#include "tests/unit/compute/repair/nodes_in_memory.h"

namespace hexad::compute {
namespace {

constexpr Duration kTimeout = Duration::Seconds(5);
NodeId N(int n) { return NodesInMemory::Name(n); }

// No volumes. The spares n7, n8 and n9 are in zones a, b and c. Node n's first disk is n.
class SeatsTest : public ::testing::Test {
 protected:
  void SetUp() override {
    nodes_->Add(7, "a");
    nodes_->Add(8, "b");
    nodes_->Add(9, "c");
    Settle();
    Set("k", "old");
  }
  void Set(const std::string& key, const std::string& value) {
    const auto change = [&](const std::string&) { return value; };
    ASSERT_EQ(RegisterClient(nodes_).Change(key, kTimeout, change).status(), absl::OkStatus());
  }
  std::string Get(const std::string& key) {
    return RegisterClient(nodes_).Peek(key, kTimeout).value_or("(unavailable)");
  }
  void Settle() {
    for (int turn = 0; turn < 10; ++turn) {
      if (repairer_.Turn().state.AllIsWell()) return;
    }
    FAIL() << "the repair does not end";
  }
  void Order(int n, const NodeOrder& order) {
    const auto edit = [&](NodeOrders& orders) {
      orders[N(n)] = order;
      return absl::OkStatus();
    };
    ASSERT_TRUE(repairer_.ChangeOrders(edit).ok());
    Settle();
  }
  void SettleAfter(int64_t seconds) {
    nodes_->NewEvent()->WaitUntil(nodes_->Now() + Duration::Seconds(seconds));
    Settle();
  }
  ClusterHealth Health() { return Repairer(nodes_).Look().health; }
  NodeId Holder(int seat) { return HolderOf(Health(), N(seat)).holder(); }
  static quorum::Voter Entry(int seat, int to, uint32_t healing = 0) {
    return {N(seat), Incarnation(static_cast<uint64_t>(to)), healing, N(to)};
  }
  absl::Status Move(const quorum::Voter& voter) { return HealVoter(nodes_, Health(), voter); }
  absl::Status Send(int n, const quorum::RaiseFloor& floor) {
    absl::Status result = absl::UnavailableError("no response");
    nodes_->Order(N(n), floor, kTimeout, [&](const absl::Status& status) { result = status; });
    return result;
  }

  std::shared_ptr<NodesInMemory> nodes_ = std::make_shared<NodesInMemory>();
  Repairer repairer_{nodes_};
};

TEST_F(SeatsTest, RegistersOutliveAllFounders) {
  nodes_->Add(10, "a");
  nodes_->Add(11, "b");
  nodes_->Add(12, "c");
  Settle();
  for (int n = 1; n <= 6; ++n) {
    nodes_->Hang({n});
    Order(n, {.replaced = Incarnation(static_cast<uint64_t>(n))});
    nodes_->Remove(n);
    EXPECT_EQ(AcceptorsLeft(Health()), 6);
  }
  EXPECT_EQ(repairer_.Look().view.orders, NodeOrders());
  nodes_->Hang({7, 10});
  Set("k2", "new");
  nodes_->Hang({7, 10, 8});
  EXPECT_EQ(RegisterClient(nodes_).ReadAll("k", kTimeout).value(),
            (std::map<std::string, std::string>{{"k", "old"}, {"k2", "new"}}));
}

TEST_F(SeatsTest, AnUnreachableHolderLosesItsSeatAfterTheTimeoutAndItsHold) {
  nodes_->Hang({1, 3});
  Order(3, {.held_until = CommitTime(Duration::Seconds(1000).micros())});
  SettleAfter(500);
  EXPECT_EQ(Holder(1), N(1));
  SettleAfter(100);
  EXPECT_EQ(Holder(1), N(7));
  EXPECT_EQ(Holder(3), N(3));
  SettleAfter(400);
  EXPECT_EQ(Holder(3), N(8));
}

TEST_F(SeatsTest, ASeatThatVotesMovesOnlyWhileAllOthersDo) {
  nodes_->Hang({3});
  const auto drain = [](NodeOrders& orders) {
    orders[N(1)].drained = true;
    return absl::OkStatus();
  };
  ASSERT_TRUE(repairer_.ChangeOrders(drain).ok());
  EXPECT_EQ(repairer_.Turn().state.plan.waits.at(0).reason, RepairWait::Reason::kNoVoters);
  EXPECT_EQ(Holder(1), N(1));
  nodes_->Hang({});
  Settle();
  EXPECT_EQ(Holder(1), N(7));
}

TEST_F(SeatsTest, ASeatWaitsForAFreeNodeOfItsZoneWhichMayBeAFormerHolder) {
  Order(1, {.drained = true});
  Order(2, {.drained = true});
  EXPECT_EQ(Holder(2), N(2));
  Order(1, {});
  EXPECT_EQ(Holder(1), N(7));
  EXPECT_EQ(Holder(2), N(1));
  EXPECT_EQ(AcceptorsLeft(Health(), {N(2)}), 6);
  nodes_->Hang({2, 3, 4});
  Set("k", "new");
}

TEST_F(SeatsTest, TheRequestedNodeTakesTheSeatAndKeepsItAfterAWipe) {
  nodes_->Add(70, "a");
  Settle();
  Order(1, {.replaced = Incarnation(1), .by = N(70)});
  nodes_->Swap(70, nullptr);
  Settle();
  EXPECT_EQ(Holder(1), N(70));
  EXPECT_EQ(AcceptorsLeft(Health()), 6);
}

TEST_F(SeatsTest, AFormerHolderIsNotCounted) {
  nodes_->Hang({1, 6});
  ASSERT_TRUE(Move(Entry(1, 7)).ok());
  nodes_->Hang({1, 5, 6});
  Set("k", "new");
  nodes_->Hang({2, 3, 4, 7});
  EXPECT_EQ(Get("k"), "(unavailable)");
}

TEST_F(SeatsTest, ADiskHoldsOneSeat) {
  ASSERT_TRUE(Move(Entry(1, 7)).ok());
  EXPECT_TRUE(absl::IsFailedPrecondition(Move(Entry(2, 7))));
  EXPECT_EQ(Health().nodes.at(N(7)).seat, N(1));
  EXPECT_EQ(AcceptorsLeft(Health()), 5);
  Settle();
  EXPECT_EQ(AcceptorsLeft(Health()), 6);
}

TEST_F(SeatsTest, OnlyItsOwnAdmissionAdmitsADisk) {
  const quorum::Voter renewed{N(1), Incarnation(1), 2};
  EXPECT_TRUE(absl::IsFailedPrecondition(Send(1, {nodes_->cluster(), 3, {renewed}})));
  EXPECT_TRUE(absl::IsAborted(Send(7, {nodes_->cluster(), 1, {Entry(1, 7, 2)}, true})));
  EXPECT_TRUE(Health().voters.empty());
}

TEST_F(SeatsTest, ASuccessorKnowsTheMovesThatItsPredecessorWitnessed) {
  bool overtaken = false;
  nodes_->before_order = [&](const NodeId&, const DiskOrder&) {
    if (std::exchange(overtaken, true)) return;
    nodes_->Hang({6});
    ASSERT_TRUE(Move(Entry(1, 7, /*healing=*/2)).ok());
    nodes_->Hang({});
  };
  ASSERT_TRUE(Move(Entry(3, 8)).ok());
  nodes_->Hang({1, 6, 8});
  Set("k", "new");
  nodes_->Hang({2, 3, 4, 5, 7});
  EXPECT_EQ(Get("k"), "(unavailable)");
}

TEST_F(SeatsTest, AReadThatOverlapsAMoveFindsTheValue) {
  nodes_->Hang({1, 2});
  Set("k", "new");
  nodes_->Hang({});
  bool moved = false;
  nodes_->before_read = [&](const NodeId& node) {
    if (node != N(3) || std::exchange(moved, true)) return;
    ASSERT_TRUE(Move(Entry(5, 9)).ok());
    nodes_->Hang({3, 4, 5, 6});
  };
  EXPECT_EQ(Get("k"), "new");
  EXPECT_TRUE(moved);
}

TEST_F(SeatsTest, AReadStartsOverIfVotersFailBetweenItsRounds) {
  ASSERT_TRUE(Move(Entry(1, 7)).ok());
  nodes_->Hang({5, 6});
  int rounds = 0;
  nodes_->before_read = [&](const NodeId& node) {
    if (node == N(2) && ++rounds == 2) nodes_->Hang({3, 4});
  };
  EXPECT_EQ(Get("k"), "old");
}

TEST_F(SeatsTest, ThreeConcurrentMovesThatFailLeaveAQuorum) {
  nodes_->Hang({2, 4});  // so that each move must decide it anew
  Set("k", "new");
  nodes_->Hang({});
  nodes_->unreachable_key = "k";
  std::vector<quorum::Voter> others = {Entry(3, 8), Entry(5, 9)};
  nodes_->before_order = [&](const NodeId&, const DiskOrder&) {
    if (others.empty()) return;
    const quorum::Voter next = others.back();
    others.pop_back();
    EXPECT_FALSE(Move(next).ok());
  };
  EXPECT_FALSE(Move(Entry(1, 7)).ok());
  nodes_->unreachable_key.clear();
  Settle();
  EXPECT_EQ(AcceptorsLeft(Health()), 6);
}

TEST_F(SeatsTest, HungNodesDelayNoCall) {
  Order(1, {.drained = true});
  nodes_->Hang({1, 3, 4, 9});
  const Instant start = nodes_->Now();
  Set("k", "new");
  EXPECT_EQ(Get("k"), "new");
  EXPECT_EQ(RegisterClient(nodes_).ReadAll("k", kTimeout).value().at("k"), "new");
  EXPECT_EQ(nodes_->Now(), start);
}

TEST_F(SeatsTest, AMovedSeatIsStoredInAFormatThatOlderProgramsRefuse) {
  const storage_node::NodeIdentity identity{
      ClusterId(9), nodes_->founders(), true, 1, {Entry(1, 7, 1)}, N(1)};
  EXPECT_EQ(Encode(identity).front(), 5);
  EXPECT_EQ(storage_node::DecodeIdentity(Encode(identity)).value(), identity);
}

}  // namespace
}  // namespace hexad::compute
