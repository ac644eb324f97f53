// An unchanged copy becomes dormant, and still learns what it has missed.
#include "storage-node/core/idle/dormancy.h"

#include "tests/unit/clone_on_a_node.h"

namespace hexad::storage_node {
namespace {

class DormancyTest : public CloneOnANode {
 protected:
  void CreateUnusedClones(uint64_t count) {
    for (uint64_t id = 100; id < 100 + count; ++id)
      ASSERT_TRUE(std::holds_alternative<Created>(node.Ask(Create(Root(Lsn(4), TimelineId(id))))));
  }
  quorum::GossipSummary Summary() {
    return std::get<SummaryDone>(node.Do(SummaryAsked{CallId(1), NodeId("n2")}).at(0)).summary;
  }
  // Runs the node for ten seconds. Returns the clones that it has gossiped about.
  std::set<TimelineId> Run(const std::function<quorum::GossipSummary()>& summary_of_peers) {
    std::set<TimelineId> asked;
    for (int round = 0; round < 50; ++round) {
      node.now = node.now + node.options.gossip_every;
      for (const NodeEffect& effect : node.Do(Tick{})) {
        if (const auto* ask = std::get_if<AskSummary>(&effect))
          node.Do(SummaryAnswered{ask->peer, summary_of_peers()});
      }
      for (const AskPeer& ask : std::exchange(node.asks, {})) {
        asked.insert(ask.ask.to.timeline);
        node.Do(PeerAnswered{ask.peer, node.pg, ask.ask.to.timeline, {}, quorum::Refused{}});
      }
    }
    asked.erase(node.timeline);
    return asked;
  }
  std::set<TimelineId> RunBesideEqualPeers() {
    return Run([this] { return Summary(); });
  }
  quorum::GossipSummary SummaryPlus(uint64_t change) {
    quorum::GossipSummary summary = Summary();
    for (uint64_t& bucket : summary.buckets) bucket += change;
    return summary;
  }
  uint64_t Digest() { return node.core->Report(node.now, true).segments.at(0).unlisted_digest; }
};

TEST_F(DormancyTest, UnusedClonesAreNeitherSweptNorGossipedAbout) {
  CreateUnusedClones(50);
  EXPECT_EQ(node.Sweep(), 1) << "the parent";
  EXPECT_TRUE(RunBesideEqualPeers().empty());
  for (const SegmentDescription& copy : node.core->Describe(node.now))
    EXPECT_TRUE(copy.usage.has_value());
}

TEST_F(DormancyTest, SummariesAndReportsDoNotDependOnIt) {
  CreateUnusedClones(50);
  node.Tick(Duration::Seconds(10));
  const auto summary = Summary().buckets;
  const uint64_t digest = Digest();
  ASSERT_NE(digest, 0U);
  node.Sweep();
  for (int twice = 0; twice < 2; ++twice) {
    EXPECT_EQ(Summary().buckets, summary);
    EXPECT_EQ(Digest(), digest);
  }
  Open(Root(Lsn(4), TimelineId(100)));
  EXPECT_NE(Summary().buckets, summary);
  EXPECT_NE(Digest(), digest);
}

TEST_F(DormancyTest, OnlyADifferenceThatStaysStartsGossip) {
  CreateUnusedClones(3);
  node.Sweep();
  RunBesideEqualPeers();
  uint64_t commits = 0;
  EXPECT_TRUE(Run([&] { return SummaryPlus(++commits); }).empty()) << "other copies are written";
  EXPECT_EQ(Run([&] { return SummaryPlus(commits); }).size(), 3U);
}

TEST_F(DormancyTest, APeerInALaterEpochStartsGossip) {
  CreateUnusedClones(3);
  node.Sweep();
  quorum::GossipAsk ask;
  ask.to = {TimelineId(101), node.pg, Epoch(1), MembershipEpoch(1)};
  ask.asker = NodeId("n3");
  node.Do(GossipAsked{CallId(1), ask});
  node.Tick();
  EXPECT_TRUE(std::ranges::any_of(node.asks, [](const AskPeer& sent) {
    return sent.peer == NodeId("n3") && sent.ask.to.timeline == TimelineId(101);
  }));
}

TEST_F(DormancyTest, AReadSkipsADroppedAncestorWithoutThePage) {
  const PgPath middle = Open(Root(Lsn(7)));
  Follows(kPage, Lsn(6));
  Write(middle, Lsn(8), 1, Lsn(7));
  Open(*middle.TryClone(kSecond, {Lsn(8), Lsn(8)}));
  ASSERT_TRUE(Drop(kClone).ok());
  for (int round = 0; round < 3; ++round) node.Sweep();
  const auto searches_middle = [&](PageNo page) {
    quorum::ReadPage read = node.ReadOf(Epoch(1), page, Lsn(8), Lsn());
    read.to.timeline = kSecond;
    const ReadPlan plan = std::get<ServeRead>(node.Do(ReadAsked{CallId(9), read}).at(0)).plan;
    return std::ranges::count(plan.visible, kClone, &LsnRange::timeline) > 0;
  };
  EXPECT_TRUE(searches_middle(kPage));
  EXPECT_FALSE(searches_middle(kQuiet));
  EXPECT_EQ(Read(kSecond, Lsn(8)), "lsn 8");
  EXPECT_EQ(Read(kSecond, Lsn(8), kQuiet), "lsn 7");
}

TEST(DormantCopies, EveryMutableAccessActivates) {
  const NodeUnderTest node;
  SegmentTimelines timelines(NodeId("n1"), {node.Members(), kTestPageSize, PageNo(0), 16}, {});
  timelines.Add(node.timeline,
                {.promise = {}, .path = node.Root(), .manifest = {}, .coalesced = {}});
  const auto activates = [&](auto access) {
    timelines.Suspend(node.timeline);
    const uint64_t version = timelines.dormant_version();
    access();
    EXPECT_EQ(timelines.dormant_version() != version, !timelines.active().empty());
    return !timelines.active().empty();
  };
  EXPECT_FALSE(activates([&] { timelines.Find(node.timeline); }));
  EXPECT_TRUE(activates([&] { timelines.At(node.timeline); }));
  EXPECT_TRUE(activates([&] { timelines.Alive(node.timeline); }));
  EXPECT_TRUE(activates([&] { timelines.Become(node.Members(), false); }));
}

}  // namespace
}  // namespace hexad::storage_node
