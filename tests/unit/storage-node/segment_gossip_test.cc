// What a segment learns from its peers, and when it asks them.
#include "tests/unit/node_under_test.h"

namespace hexad::storage_node {
namespace {

using quorum::PgPath;
using quorum::RefusalReason;

struct Gossiping : NodeUnderTest {
  PgPath second = First().Fork(Epoch(2), Lsn(2), Lsn(2001), Lsn(2));
  PgPath third = second.Fork(Epoch(3), Lsn(2004), Lsn(5001), Lsn(2004));

  PeerAnswered Fill(const PgPath& begun, const std::vector<quorum::Boxcar>& boxcars) const {
    quorum::GossipFill fill;
    fill.from = To(begun.path.epoch());
    fill.begun = begun;
    for (const auto& boxcar : boxcars) fill.boxcars.push_back(boxcar.bytes);
    fill.more = true;
    return {NodeId("n2"), pg, timeline, std::move(fill)};
  }
  EpochId begun() const { return core->Describe(now).at(0).begun; }
  Lsn scl() const { return core->Describe(now).at(0).scl; }
};

// A peer's answer comes in parts. One that holds records of a middle epoch only must bring the
// segment into that epoch, or it would ask for the same part for ever.
TEST(Gossip, LearnsAHistoryAsFarAsItsRecordsProveIt) {
  Gossiping node;
  node.Open();
  const auto e1 = node.Box(Epoch(1), Lsn(1), 2, Lsn());
  const auto e2 = node.Box(Epoch(2), Lsn(2001), 4, Lsn(2));
  const auto e3 = node.Box(Epoch(3), Lsn(5001), 2, Lsn(2004));
  node.Do(node.Fill(node.third, {e1, e2}));
  EXPECT_EQ(node.begun(), Epoch(2));
  EXPECT_EQ(node.scl(), Lsn(2004));
  ASSERT_EQ(node.asks.size(), 1u);
  EXPECT_EQ(node.asks[0].ask.scl, Lsn(2004)) << "and asks for what follows";
  EXPECT_EQ(node.asks[0].ask.to.epoch, Epoch(2));
  node.Do(node.Fill(node.third, {e3}));
  EXPECT_EQ(node.begun(), Epoch(3));
  EXPECT_EQ(node.scl(), Lsn(5002));
  ASSERT_TRUE(node.Start().ok());
  EXPECT_EQ(node.begun(), Epoch(3));
  EXPECT_EQ(node.scl(), Lsn(5002));
}

TEST(Gossip, PausesAfterTheDiskHasRefusedTheLog) {
  Gossiping node;
  node.Open();
  node.Ask(node.Tell(Epoch(1), Lsn(9), Lsn()));
  node.Tick();
  node.asks.clear();
  const auto effects = node.Step(node.Fill(node.First(), {node.Box(Epoch(1), Lsn(1), 2, Lsn())}));
  node.Do(NotPersisted{std::get<Persist>(effects.at(0)).ticket});
  node.Tick(Duration::Seconds(2));
  EXPECT_TRUE(node.asks.empty());
  node.Tick(Duration::Seconds(3));
  EXPECT_EQ(node.asks.size(), 1U);
}

// Found by the simulator: a peer that had lost a boxcar sent what follows it, again and again,
// until the hot log had no room for what closes the gap.
TEST(Gossip, WhatFollowsAGapLeavesRoomForWhatClosesIt) {
  Gossiping node;
  node.options.hot_log_limit_bytes = 4096;
  ASSERT_TRUE(node.Start().ok());
  node.Open();
  const auto closing = node.Box(Epoch(1), Lsn(1), 10, Lsn());
  node.Box(Epoch(1), Lsn(11), 1, Lsn(10));  // what the peer has lost
  Lsn next(12);
  for (int round = 0; round < 100; ++round) {
    node.Do(node.Fill(node.First(), {node.Box(Epoch(1), next, 1, next.Prev())}));
    next = next.Next();
  }
  EXPECT_LE(node.core->Describe(node.now).at(0).hot_log_bytes, size_t{4096 + 1024});
  EXPECT_EQ(Reason(node.Ask(node.Append(closing))), std::nullopt);
  EXPECT_EQ(node.scl(), Lsn(10));
}

// Found by the simulator: a segment that had much to catch up took one hot log full in each period
// of gossip, although the coalescer made room in a fraction of it.
TEST(Gossip, GoesOnAsSoonAsTheCoalescerHasMadeRoom) {
  Gossiping node;
  node.options.hot_log_limit_bytes = 2048;
  ASSERT_TRUE(node.Start().ok());
  node.Open();
  node.Tick();  // it lacks nothing that it knows of: five periods to the next one
  node.asks.clear();
  node.Ask(node.Tell(Epoch(1), Lsn(1000)));
  std::vector<quorum::Boxcar> missing;
  for (Lsn next(1); next <= Lsn(60); next = next.Next()) {
    missing.push_back(node.Box(Epoch(1), next, 1, next.Prev()));
  }
  node.Do(node.Fill(node.First(), missing));
  const Lsn reached = node.scl();
  ASSERT_LT(reached, Lsn(60)) << "there is no room for all of it";
  EXPECT_TRUE(node.asks.empty()) << "and none for the rest";
  node.Tick(node.options.gossip_every);
  EXPECT_TRUE(node.asks.empty()) << "nor is it time";
  node.RunCoalesce();
  ASSERT_EQ(node.asks.size(), 1u);
  EXPECT_EQ(node.asks[0].ask.scl, reached);
  EXPECT_EQ(node.asks[0].peer, NodeId("n2"));
}

// Found by the simulator (seed 5): what a dead writer left above its VDL cannot be coalesced. When
// that fills the hot log, what follows a chain has twice as much, and need not wait for a period.
TEST(Gossip, GoesOnAlsoWhenWhatDeadWritersLeftFillsTheHotLog) {
  Gossiping node;
  node.options.hot_log_limit_bytes = 2048;
  ASSERT_TRUE(node.Start().ok());
  const PgId ours = node.pg;
  node.pg = quorum::MakePgId(node.timeline, 1);
  node.Open();
  Lsn next(1);
  for (; node.core->Describe(node.now).at(0).hot_log_bytes < 2048; next = next.Next()) {
    ASSERT_EQ(Reason(node.Ask(node.Append(node.Box(Epoch(1), next, 1, next.Prev())))),
              std::nullopt);
  }
  node.pg = ours;
  node.page_tail.clear();
  node.Open();
  node.Ask(node.Tell(Epoch(1), Lsn(1000)));
  std::vector<quorum::Boxcar> missing;
  for (Lsn lsn(1); lsn <= Lsn(60); lsn = lsn.Next()) {
    missing.push_back(node.Box(Epoch(1), lsn, 1, lsn.Prev()));
  }
  node.Do(node.Fill(node.First(), missing));
  EXPECT_TRUE(node.asks.empty()) << "there is no room for the rest";
  node.RunCoalesce();
  ASSERT_EQ(node.asks.size(), 1u);
  EXPECT_GT(node.asks[0].ask.scl, Lsn(1));
}

// Another PG keeps the hot log above twice its limit, so this one catches up one boxcar at a time.
TEST(Gossip, AsksAgainForABoxcarThatCameDuringACoalescing) {
  Gossiping node;
  node.options.hot_log_limit_bytes = 2048;
  ASSERT_TRUE(node.Start().ok());
  const PgId ours = std::exchange(node.pg, quorum::MakePgId(node.timeline, 1));
  node.Open();
  ASSERT_EQ(Reason(node.Ask(node.Append(node.Box(Epoch(1), Lsn(1), 200, Lsn())))), std::nullopt);
  node.pg = ours;
  node.page_tail.clear();
  node.Open();
  node.Ask(node.Tell(Epoch(1), Lsn(1000)));
  const std::vector missing = {node.Box(Epoch(1), Lsn(1), 1, Lsn()),
                               node.Box(Epoch(1), Lsn(2), 1, Lsn(1))};
  node.Do(node.Fill(node.First(), missing));
  ASSERT_EQ(node.coalesces.size(), 1u);
  node.asks.clear();
  node.Do(node.Fill(node.First(), {missing[1]}));
  EXPECT_TRUE(node.asks.empty());
  node.RunCoalesce();
  ASSERT_EQ(node.asks.size(), 1u);
  EXPECT_EQ(node.asks[0].ask.scl, Lsn(1));
}

// Found by the simulator: the head's SCL stays below the VDL, because its commits went to other PGs.
TEST(Gossip, FillsABranchOfAnIdlePgPastTheHotLogsLimit) {
  Gossiping node;
  node.options.hot_log_limit_bytes = 1024;
  ASSERT_TRUE(node.Start().ok());
  node.Open();
  node.Ask(node.Append(node.Box(Epoch(1), Lsn(1), 4, Lsn())));
  std::map<Lsn, BytesRef> missing;  // by their predecessors
  for (Lsn prev(4); prev < Lsn(64); prev = prev.Next()) {
    missing[prev] = node.Box(Epoch(1), prev.Next(), 1, prev).bytes;
  }
  node.Ask(node.BeginOf(*node.First().TryBacktrack(node.First(), Epoch(2), {Lsn(4), Lsn(4)},
                                                   Lsn(2001), {Lsn(64), Lsn(64)})));
  node.Ask(node.Tell(Epoch(2), Lsn(2002)));
  for (int period = 0; period < 20; ++period) {
    node.Tick();
    while (!node.asks.empty()) {
      const AskPeer asked = node.asks.back();
      node.asks.pop_back();
      quorum::GossipFill fill;
      fill.from = node.To(Epoch(2));
      fill.branch = asked.ask.branch;
      if (fill.branch.has_value()) {
        auto next = missing.extract(asked.ask.scl);
        ASSERT_FALSE(next.empty()) << "a boxcar was dropped";
        fill.boxcars = {next.mapped()};
        fill.more = !missing.empty();
      }
      node.Do(PeerAnswered{asked.peer, node.pg, node.timeline, std::move(fill)});
      while (!node.coalesces.empty()) node.RunCoalesce();
    }
  }
  EXPECT_EQ(missing.size(), 0U);
}

// Found by the simulator: under frequent backtracks, branches were left faster than they were filled.
TEST(Gossip, AsksForABranchInEachPeriodWhileTheHeadGrows) {
  Gossiping node;
  ASSERT_TRUE(node.Start().ok());
  node.Open();
  node.Ask(node.Append(node.Box(Epoch(1), Lsn(1), 4, Lsn())));
  node.Tick();  // it lacks nothing that it knows of: five periods to the next one
  node.Ask(node.BeginOf(*node.First().TryBacktrack(node.First(), Epoch(2), {Lsn(4), Lsn(4)},
                                                   Lsn(2001), {Lsn(64), Lsn(64)})));
  Lsn tail(4);
  for (Lsn next(2001); next < Lsn(2004); tail = std::exchange(next, next.Next())) {
    for (const AskPeer& asked : std::exchange(node.asks, {})) {
      node.Do(PeerAnswered{asked.peer, node.pg, node.timeline, std::nullopt});
    }
    node.Ask(node.Append(node.Box(Epoch(2), next, 1, tail)));
    ASSERT_EQ(node.scl(), next);
    node.Tick(node.options.gossip_every);
    ASSERT_EQ(node.asks.size(), 1U) << "after LSN " << next.value();
    EXPECT_EQ(node.asks[0].ask.branch, Epoch(2));
  }
}

// An epoch without a record may be half-begun: it does not spread.
TEST(Gossip, DoesNotLearnAnEpochWithoutARecordOfIt) {
  Gossiping node;
  node.Open();
  node.Do(node.Fill(node.second, {node.Box(Epoch(1), Lsn(1), 2, Lsn())}));
  EXPECT_EQ(node.begun(), Epoch(1));
  EXPECT_EQ(node.scl(), Lsn(2));
}

// But one whose writer was heard is begun, though nothing was ever written in it.
TEST(Gossip, LearnsAnEpochThatIsInUse) {
  Gossiping node;
  node.Open();
  PeerAnswered answered = node.Fill(node.second, {node.Box(Epoch(1), Lsn(1), 2, Lsn())});
  answered.fill->in_use = true;
  node.Do(answered);
  EXPECT_EQ(node.begun(), Epoch(1)) << "more is to come: the history may have further steps";
  answered.fill->more = false;
  node.Do(answered);
  EXPECT_EQ(node.begun(), Epoch(2));
  EXPECT_EQ(node.scl(), Lsn(2));
  // It passes on what it learned, and after a restart only what it hears again.
  const quorum::GossipAsk ask{node.To(Epoch(1)), NodeId("n2"), Lsn()};
  const auto in_use = [&] {
    return std::get<ServeGossip>(node.Do(GossipAsked{CallId(6), ask}).at(0)).plan.in_use;
  };
  EXPECT_TRUE(in_use());
  ASSERT_TRUE(node.Start().ok());
  EXPECT_EQ(node.begun(), Epoch(2));
  EXPECT_FALSE(in_use());
  node.Ask(node.Tell(Epoch(2), Lsn(2)));
  EXPECT_TRUE(in_use());
  node.Ask(node.BeginOf(node.third));
  EXPECT_FALSE(in_use()) << "of the third nobody has heard the writer";
}

// While a Begin is on its way to the disk, an older history from a peer must not land on top.
TEST(Gossip, DoesNotOvertakeABegin) {
  Gossiping node;
  node.Open();
  const auto e1 = node.Box(Epoch(1), Lsn(1), 2, Lsn());
  const auto e2 = node.Box(Epoch(2), Lsn(2001), 4, Lsn(2));
  const auto begin = node.Step(RequestReceived{kConn, node.BeginOf(node.third)});
  const auto fill = node.Step(node.Fill(node.third, {e1, e2}));
  node.CarryOut(begin);
  node.CarryOut(fill);
  EXPECT_EQ(node.begun(), Epoch(3));
  ASSERT_TRUE(node.Start().ok());
  EXPECT_EQ(node.begun(), Epoch(3));
}

TEST(Gossip, ASealedSegmentDoesNotAnswer) {
  Gossiping node;
  node.Open();
  const quorum::GossipAsk ask{node.To(Epoch(1)), NodeId("n2"), Lsn()};
  auto sent = node.Do(GossipAsked{CallId(4), ask});
  EXPECT_TRUE(std::holds_alternative<ServeGossip>(sent.at(0)));
  node.Ask(quorum::Seal{node.To(Epoch(2))});
  sent = node.Do(GossipAsked{CallId(5), ask});
  EXPECT_EQ(std::get<CallRefused>(sent.at(0)).refused.reason, RefusalReason::kStaleEpoch);
}

}  // namespace
}  // namespace hexad::storage_node
