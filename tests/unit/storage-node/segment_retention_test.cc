// Read holds and the expiry order on one node.
#include <gtest/gtest.h>

#include "storage-node/core/retention/segment_holds.h"
#include "tests/unit/node_under_test.h"

namespace hexad::storage_node {
namespace {

class SegmentRetention : public ::testing::Test {
 protected:
  SegmentRetention() {
    node.options.hold_grace = quorum::kHoldTtl;
    node.options.sweep_every = NodeOptions().sweep_every;
    Restart();
    node.Open();
    quorum::Begin begin = node.BeginOf(node.First());
    begin.manifest.emplace();
    begin.manifest->timeline = node.timeline;
    begin.manifest->name = "v";
    begin.manifest->pages_per_pg = 16;
    begin.manifest->pgs = {node.Members()};
    node.Ask(begin);
    node.Ask(node.Append(node.Box(Epoch(1), Lsn(1), 9, Lsn()), Lsn(9)));
  }

  bool Hold(Lsn read_point, uint64_t holder = 1) {
    const quorum::Poll poll{.to = node.To(EpochId::Root()),
                            .round = holder,
                            .hold = quorum::ReadHold{read_point, UINT32_MAX}};
    return std::get<quorum::Polled>(node.Ask(poll)).hold->ttl_ms > 0;
  }
  void WriterReleasesAll() { node.Ask(node.Tell(Epoch(1), Lsn(9), Lsn(9))); }
  Lsn FloorAfter(int seconds) {
    for (int i = 0; i < seconds; ++i) {
      node.Tick(Duration::Seconds(1));
      while (!node.coalesces.empty()) node.RunCoalesce();
    }
    return node.core->Describe(node.now).at(0).gc_floor;
  }
  void Restart() {
    node.coalesces.clear();
    ASSERT_TRUE(node.Start().ok());
  }
  ExpireAsked Expire(Lsn retain_from, Lsn pgmrpl = Lsn()) const {
    return {CallId(2), {node.cluster, {{node.To(Epoch(1)), retain_from, pgmrpl}}}};
  }
  quorum::Polled State() {
    return std::get<quorum::Polled>(node.Ask(quorum::Poll{node.To(Epoch(1))}));
  }

  NodeUnderTest node;
};

TEST_F(SegmentRetention, TheLowestHoldCapsTheFloorUntilItExpires) {
  ASSERT_TRUE(Hold(Lsn(3)));
  ASSERT_TRUE(Hold(Lsn(5), 2));
  WriterReleasesAll();
  EXPECT_EQ(FloorAfter(29), Lsn(3));
  EXPECT_EQ(node.Read(node.ReadOf(Epoch(1), PageNo(1), Lsn(3), Lsn(3))).value().page_lsn, Lsn(3));
  ASSERT_TRUE(Hold(Lsn(5), 2));
  EXPECT_EQ(FloorAfter(29), Lsn(5));
  EXPECT_FALSE(Hold(Lsn(3))) << "below the floor";
  ASSERT_TRUE(Hold(Lsn(5), 2));
  Hold(Lsn::None(), 2);
  EXPECT_EQ(FloorAfter(29), Lsn(9));
}

TEST_F(SegmentRetention, ARestartedNodeWaitsForHolds) {
  Restart();
  WriterReleasesAll();
  EXPECT_EQ(FloorAfter(29), Lsn::None());
  EXPECT_EQ(FloorAfter(29), Lsn(9));
}

TEST_F(SegmentRetention, ALowDiskEndsHoldsAndGrace) {
  Restart();
  ASSERT_TRUE(Hold(Lsn(3)));
  WriterReleasesAll();
  node.Do(DiskSpaceChanged{true});
  EXPECT_EQ(FloorAfter(29), Lsn(9));
  EXPECT_FALSE(Hold(Lsn(9)));
}

TEST_F(SegmentRetention, AHoldLapsesBehindTooMuchLogUntilItMoves) {
  SegmentTimelines timelines(node.options.node, {node.Members(), kTestPageSize, PageNo(0), 16}, {});
  TimelineState state;
  state.path = node.First();
  SegmentHolds holds(timelines);
  holds.StartGrace(quorum::kHoldTtl);  // does not cover the timeline, which comes later
  timelines.Add(node.timeline, std::move(state));
  quorum::Poll poll{.to = node.To(Epoch(1)),
                    .hold = quorum::ReadHold{Lsn(3), 1000, {Lsn(7)}, "a\nb"}};
  EXPECT_EQ(holds.Take(poll, node.now).ttl_ms, 1000U);
  EXPECT_EQ(holds.Readers(node.timeline), std::vector<std::string>{"a?b"});
  std::vector<HoldLapsed> lapsed;
  holds.CountLog(node.timeline, SegmentHolds::kMaxLogBytes + 1);
  holds.Advance(node.now, /*disk_low=*/false, lapsed);
  EXPECT_TRUE(lapsed.empty()) << "it costs nothing while it is retained";
  timelines.At(node.timeline).log.HearPgmrpl(Lsn(9));
  for (const auto& [lost, next] : {std::pair(Lsn(3), Lsn(7)), std::pair(Lsn(7), Lsn::Max())}) {
    holds.CountLog(node.timeline, SegmentHolds::kMaxLogBytes + 1);
    lapsed.clear();
    holds.Advance(node.now, /*disk_low=*/false, lapsed);
    const HoldLapsed expected{node.timeline, lost, HoldLapsed::Cause::kTooMuchLog, "a?b"};
    EXPECT_EQ(lapsed, std::vector{expected});
    EXPECT_EQ(holds.Take(poll, node.now).ttl_ms, 0U);
    EXPECT_EQ(timelines.At(node.timeline).log.read_hold(), next);
  }
  EXPECT_TRUE(holds.Readers(node.timeline).empty());
  poll.hold->read_point = Lsn(8);
  EXPECT_EQ(holds.Take(poll, node.now).ttl_ms, 1000U);
}

TEST_F(SegmentRetention, ExpiryStoresRFirstAndCollectsOnlyUpToPgmrpl) {
  node.Do(StreamClosed{kConn});
  node.Do(Expire(Lsn(9)));
  Restart();
  EXPECT_EQ(State().manifest->retained_from, Lsn(9));
  EXPECT_EQ(State().vdl_heard, Lsn(9)) << "or a clone would start below R";
  EXPECT_EQ(FloorAfter(60), Lsn::None());
  node.Do(Expire(Lsn(9), Lsn(9)));
  EXPECT_EQ(FloorAfter(30), Lsn(9));
}

TEST_F(SegmentRetention, TheLastCommitExpiresAfterARestart) {
  node.Ask(node.Tell(Epoch(1), Lsn(20), Lsn()));
  node.Do(StreamClosed{kConn});
  Restart();
  node.Do(Expire(Lsn(20)));
  EXPECT_EQ(State().manifest->retained_from, Lsn(20));
}

TEST_F(SegmentRetention, ExpirySkipsAConnectedWriterAndALaterPromise) {
  node.Do(Expire(Lsn(9), Lsn(9)));
  node.Ask(quorum::Seal{node.To(Epoch(2))});
  node.Do(StreamClosed{kConn});
  node.Do(Expire(Lsn(9), Lsn(9)));
  EXPECT_EQ(State().manifest->retained_from, Lsn::None());
  EXPECT_EQ(FloorAfter(30), Lsn::None());
}

TEST(IdleCopy, StoresItsVdlOnceItsRecordsHaveExpired) {
  NodeUnderTest node;
  node.Form();
  quorum::CreateSegment create = node.Create();
  create.first_page = PageNo(16);
  node.Ask(create);
  node.Ask(node.BeginOf(node.First()));
  for (const Lsn vdl : {Lsn(9), Lsn(20)}) {
    node.Ask(node.Tell(Epoch(1), vdl, Lsn(5)));
    node.Tick();
    ASSERT_TRUE(node.Start().ok());
    EXPECT_EQ(node.core->Describe(node.now).at(0).vdl_heard, Lsn(9)) << "until PGMRPL passes it";
  }
}

TEST_F(SegmentRetention, AnRThatWasNotWrittenIsNotReported) {
  node.Do(StreamClosed{kConn});
  node.Do(Expire(Lsn(10)));  // above VDL
  node.store.writes_left = 0;
  node.Do(Expire(Lsn(9)));
  EXPECT_EQ(State().manifest->retained_from, Lsn::None());
  node.store.writes_left = INT_MAX;
  node.Do(Expire(Lsn(9)));
  EXPECT_EQ(State().manifest->retained_from, Lsn(9));
}

}  // namespace
}  // namespace hexad::storage_node
