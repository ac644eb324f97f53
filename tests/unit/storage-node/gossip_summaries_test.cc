// Six idle nodes: the messages that they exchange, and what they still find out.
#include "storage-node/core/idle/gossip_summaries.h"

#include <array>
#include <set>

#include "tests/unit/node_under_test.h"

namespace hexad::storage_node {
namespace {

class GossipSummariesTest : public ::testing::Test {
 protected:
  // Every PG has a VDL above its SCL, as when the last commit went to another PG.
  void Create(uint32_t pgs) {
    for (size_t i = 0; i < nodes_.size(); ++i) {
      NodeUnderTest& node = nodes_[i];
      node.options.node = node.roster[i].node;
      node.options.az = node.roster[i].az;
      node.options.incarnation = node.roster[i].incarnation;
      node.options.coalesce_at_bytes = 1 << 20;
      ASSERT_TRUE(node.Start().ok());
      for (uint32_t pg = 0; pg < pgs; ++pg) {
        node.pg = quorum::MakePgId(node.timeline, pg);
        node.Open();
        node.Ask(node.Tell(Epoch(1), Lsn(5)));
      }
    }
    Rotate();
    Rotate();
  }

  // Runs the first node until it has asked each peer for a summary.
  void Rotate() {
    NodeUnderTest& node = nodes_[0];
    summaries_ = 0;
    gossiped_with_.clear();
    for (size_t round = 0; round < kRoundsPerSummary; ++round) {
      node.now = node.now + node.options.gossip_every;
      for (const NodeEffect& effect : node.Do(Tick{})) {
        if (const auto* ask = std::get_if<AskSummary>(&effect)) node.Do(Respond(*ask));
      }
      for (const AskPeer& ask : std::exchange(node.asks, {})) {
        gossiped_with_.insert(ask.peer);
        node.Do(
            PeerAnswered{ask.peer, ask.ask.to.pg, node.timeline, std::nullopt, quorum::Refused{}});
      }
    }
  }

  SummaryAnswered Respond(const AskSummary& ask) {
    ++summaries_;
    for (NodeUnderTest& peer : nodes_) {
      if (peer.options.node != ask.peer || ask.peer == down_) continue;
      return {ask.peer,
              std::get<SummaryDone>(peer.Do(SummaryAsked{CallId(1), ask.asker}).at(0)).summary};
    }
    return {ask.peer, std::nullopt};
  }

  static void Write(NodeUnderTest& node) {
    node.Ask(node.Append(node.Box(Epoch(1), Lsn(1), 5, Lsn())));
  }

  // Restarts the first node so that it knows its peers' SCLs only from summaries, and coalesces.
  bool CoalescingDropsLog() {
    NodeUnderTest& node = nodes_[0];
    node.options.coalesce_at_bytes = 6000;
    EXPECT_TRUE(node.Start().ok());
    node.Ask(node.Tell(Epoch(1), Lsn(5)));
    Rotate();
    node.Ask(node.Append(node.Box(Epoch(1), Lsn(6), 200, Lsn(5)), Lsn(5)));
    return std::ranges::any_of(node.coalesces.at(0).plan.finish.ops, [](const StoreOp& op) {
      return std::holds_alternative<DropLog>(op);
    });
  }

  std::array<NodeUnderTest, 6> nodes_;
  NodeId down_;
  int summaries_ = 0;
  std::set<NodeId> gossiped_with_;
};

TEST_F(GossipSummariesTest, AHundredIdlePgsCostOneMessagePerPeer) {
  Create(100);
  EXPECT_EQ(summaries_, 5);
  EXPECT_TRUE(gossiped_with_.empty());
}

TEST_F(GossipSummariesTest, FindsTheOnlyPeerThatHasMoreLog) {
  Create(3);
  Write(nodes_[3]);
  Rotate();
  Rotate();
  EXPECT_EQ(gossiped_with_, std::set<NodeId>{NodeId("n4")});
}

TEST_F(GossipSummariesTest, ReportsAnUnreachablePeerWithoutGossip) {
  Create(3);
  down_ = NodeId("n3");
  Rotate();
  const auto silent = [&] { return nodes_[0].core->Report(nodes_[0].now, false).silent; };
  ASSERT_EQ(silent().size(), 1U);
  EXPECT_EQ(silent()[0].node, down_);
  EXPECT_TRUE(gossiped_with_.empty());
  down_ = NodeId();
  Rotate();
  EXPECT_TRUE(silent().empty());
}

TEST_F(GossipSummariesTest, ReleasesLogThatAllPeersHave) {
  Create(1);
  for (NodeUnderTest& node : nodes_) Write(node);
  EXPECT_TRUE(CoalescingDropsLog());
}

TEST_F(GossipSummariesTest, KeepsLogThatOnePeerLacks) {
  Create(1);
  for (size_t i = 0; i < 5; ++i) Write(nodes_[i]);
  EXPECT_FALSE(CoalescingDropsLog());
}

TEST(IdlePace, HeartbeatsDoNotKeepANodeBusy) {
  IdlePace pace;
  const auto visits_in_a_second = [&](Instant from) {
    int visits = 0;
    for (int round = 0; round < 5; ++round) {
      const Instant now = from + Duration::Millis(200) * round;
      pace.OnInput(RequestReceived{ConnId(1), quorum::Append{}}, now);
      if (!pace.IsDue(now)) continue;
      pace.OnVisit(now);
      ++visits;
    }
    return visits;
  };
  pace.OnInput(Persisted{Ticket(1)}, Instant());
  EXPECT_EQ(visits_in_a_second(Instant()), 5);
  EXPECT_EQ(visits_in_a_second(Instant() + IdlePace::kIdleAfter), 1);
}

}  // namespace
}  // namespace hexad::storage_node
