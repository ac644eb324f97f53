// Which copies are healthy, and what the repairer does about the others, on handwritten reports.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "compute/repair/core/repair_watch.h"

namespace hexad::compute {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

constexpr TimelineId kMain(1);
constexpr TimelineId kClone(2);

// Volume main lies in PG 1, on n1 to n6, and its log ends at LSN 100.
class CopyHealthTest : public ::testing::Test {
 protected:
  CopyHealthTest() {
    view_.cluster = ClusterId(9);
    view_.orders.emplace();
    view_.catalog.emplace().named[kMain] = {"main", PgId(1)};
    quorum::SegmentReport segment;
    segment.membership.pg = PgId(1);
    segment.timelines = 1;
    quorum::CopyReport& copy = segment.copies.emplace_back();
    copy.timeline = kMain;
    copy.pg_count = 1;
    copy.own_pgs = {PgId(1)};
    copy.begun = {1, 0};
    copy.log_end = Lsn(100);
    for (int n = 1; n <= 6; ++n) {
      quorum::DiskReport& disk = view_.reports[Node(n)];
      disk.node = Node(n);
      disk.az = view_.nodes[Node(n)] = AzId(std::to_string((n - 1) / 2));
      disk.incarnation = Incarnation(n);
      disk.cluster = view_.cluster;
      view_.founders.push_back({disk.node, disk.az, disk.incarnation});
      segment.membership.members.push_back({disk.node, disk.az, disk.incarnation});
    }
    for (auto& [node, disk] : view_.reports) disk.segments = {segment};
  }

  static NodeId Node(int n) { return NodeId("n" + std::to_string(n)); }
  quorum::DiskReport& Disk(int n) { return view_.reports.at(Node(n)); }
  quorum::SegmentReport& Segment(int n) { return Disk(n).segments.at(0); }
  quorum::CopyReport& Main(int n) { return Segment(n).copies.at(0); }
  void CloneOn(const std::vector<int>& nodes) {
    view_.catalog->named[kClone] = {"clone", PgId(1)};
    for (const int n : nodes) {
      quorum::CopyReport clone = Main(n);
      clone.timeline = kClone;
      clone.parent = kMain;
      clone.own_pgs.clear();
      Segment(n).copies.push_back(clone);
      ++Segment(n).timelines;
    }
  }
  void DropMain() {
    view_.catalog->named.erase(kMain);
    view_.catalog->dropped = {kMain};
  }

  // A letter for each member: the initial of its CopyState, or a dot if it is healthy.
  std::string States(TimelineId timeline = kMain) const {
    const ClusterHealth health = AssessHealth(view_);
    std::string states;
    for (const MemberHealth& member : health.pgs.at(0).members) {
      states += ".UBCFMDA"[static_cast<int>(member.StateOf(timeline))];
    }
    return states;
  }
  std::vector<std::string> StepsAt(int seconds) {
    const RepairPlan plan =
        watch_.Plan(view_, AssessHealth(view_), Instant() + Duration::Seconds(seconds));
    std::vector<std::string> lines;
    lines.reserve(plan.steps.size());
    for (const RepairStep& step : plan.steps) lines.push_back(Describe(step));
    return lines;
  }

  ClusterView view_;
  RepairWatch watch_;
};

TEST_F(CopyHealthTest, AMissedCloneIsRebuiltAndDoesNotTaintItsParent) {
  CloneOn({1, 2, 3, 4, 5});
  EXPECT_EQ(States(), "......");
  EXPECT_EQ(States(kClone), ".....M");
  EXPECT_EQ(AssessHealth(view_).PgsNotWhole(), 1U);
  EXPECT_THAT(StepsAt(0), ElementsAre("PG 1: n6 rebuilds 1 copy"));
}

TEST_F(CopyHealthTest, ACloneIsReleasedOnceItIsNamedAndOnAWriteQuorumOfEveryPg) {
  const auto releases = [&] { return watch_.Plan(view_, AssessHealth(view_), Instant()).releases; };
  CloneOn({1, 2, 3});
  Segment(1).copies.back().unreleased = true;
  releases();
  EXPECT_THAT(releases(), IsEmpty());
  CloneOn({4, 5, 6});
  Disk(2).disk_full = true;  // that is when the space is needed
  ASSERT_EQ(releases().size(), 1U);
  EXPECT_EQ(Describe(releases()[0]), "PG 1: n1 releases 1 clone");
  EXPECT_THAT(StepsAt(0), IsEmpty());

  const ClusterView complete = view_;
  for (const int n : {5, 6}) view_.reports.erase(Node(n));
  EXPECT_EQ(releases().size(), 1U) << "a zone is away";
  view_.reports.erase(Node(4));
  EXPECT_THAT(releases(), IsEmpty());
  view_ = complete;
  view_.catalog->named.erase(kClone);
  EXPECT_THAT(releases(), IsEmpty());
  view_ = complete;
  EXPECT_THAT(releases(), IsEmpty()) << "these reports may be older than the name";
  for (int n = 1; n <= 6; ++n) {
    quorum::SegmentReport second = Segment(n);
    second.membership.pg = PgId(2);
    second.copies.back().unreleased = false;
    Disk(n).segments.push_back(second);
    Main(n).own_pgs.emplace_back(2);
    for (quorum::CopyReport& copy : Segment(n).copies) copy.pg_count = 2;
  }
  EXPECT_EQ(releases().size(), 1U);
  for (const int n : {4, 5, 6}) {
    Disk(n).segments.back().copies.pop_back();
    --Disk(n).segments.back().timelines;
  }
  EXPECT_THAT(releases(), IsEmpty());
}

TEST_F(CopyHealthTest, AVolumeIsRebuiltFromItsLastTwoCopies) {
  for (const int n : {1, 2}) view_.reports.erase(Node(n));
  for (const int n : {5, 6}) Disk(n).segments.clear();
  EXPECT_EQ(States(), "AA..MM");
  EXPECT_THAT(StepsAt(0), ElementsAre("PG 1: n5 rebuilds 1 copy", "PG 1: n6 rebuilds 1 copy"));
}

TEST_F(CopyHealthTest, OnlyLogThatMayHaveBeenAcknowledgedIsRequired) {
  for (const int n : {1, 2, 3}) Main(n).log_end = Lsn(101);
  EXPECT_EQ(States(), "......");
  Main(1).committed = Lsn(101);
  EXPECT_EQ(States(), "...BBB") << "a fourth disk went back in time";
  Main(1).committed = Lsn(100);
  view_.reports.erase(Node(4));
  EXPECT_EQ(States(), "...ABB");
}

TEST_F(CopyHealthTest, GossipGetsFiveSecondsAfterEachAdvance) {
  Main(6).log_end = Lsn(10);
  EXPECT_THAT(StepsAt(0), IsEmpty());
  Main(6).log_end = Lsn(20);
  EXPECT_THAT(StepsAt(5), IsEmpty());
  EXPECT_THAT(StepsAt(9), IsEmpty());
  EXPECT_THAT(StepsAt(10), ElementsAre("PG 1: n6 rebuilds 1 copy"));
}

TEST_F(CopyHealthTest, UnderLoadACopyMustKeepUpWithTheWriter) {
  for (int n = 1; n <= 6; ++n) {
    Main(n).log_end = Lsn(100 + n);
    Main(n).hears_writer = Main(n).keeps_up = Main(n).active = true;
  }
  EXPECT_EQ(States(), "......");
  Main(1).keeps_up = Main(2).hears_writer = false;
  Main(3).incomplete = Disk(4).disk_full = Disk(5).quarantined = true;
  EXPECT_EQ(States(), "BCBFA.");
}

TEST_F(CopyHealthTest, OnlyTheSmallerSideOfAPartitionIsCutOff) {
  for (const int inside : {1, 2, 3, 4}) {
    for (const int outside : {5, 6}) {
      Disk(inside).silent.push_back({Node(outside), Duration::Seconds(9)});
      Disk(outside).silent.push_back({Node(inside), Duration::Seconds(9)});
    }
  }
  EXPECT_EQ(States(), "....CC");
}

TEST_F(CopyHealthTest, ACloneSharesTheDamageOfItsDroppedParent) {
  CloneOn({1, 2, 3, 4, 5, 6});
  DropMain();
  for (int n = 1; n <= 6; ++n) Main(n).dropped = true;
  Main(2).damage = quorum::CopyDamage::kPages;
  EXPECT_EQ(States(kClone), ".D....");
  EXPECT_THAT(StepsAt(0), ElementsAre("PG 1: n2 rebuilds 1 copy"));
}

TEST_F(CopyHealthTest, UnlistedCopiesCountOnlyIfAWriteQuorumSharesTheirDigest) {
  for (int n = 1; n <= 6; ++n) {
    Segment(n).copies.clear();
    Segment(n).unlisted_digest = 7;
  }
  EXPECT_EQ(States(), "......");
  Segment(6).unlisted_digest = 8;
  EXPECT_EQ(States(), ".....U");
  Segment(4).unlisted_digest = Segment(5).unlisted_digest = 8;
  EXPECT_EQ(States(), "UUUUUU");
}

TEST_F(CopyHealthTest, AParentStaysOnAMemberUntilThatHasItsClones) {
  CloneOn({1, 2, 3, 4, 5});
  DropMain();
  EXPECT_THAT(StepsAt(0), ElementsAre("PG 1: n6 rebuilds 1 copy",
                                      "dropped timeline 1 is deleted on n1 n2 n3 n4 n5"));
  CloneOn({6});
  for (int n = 1; n <= 5; ++n) Main(n).dropped = true;
  EXPECT_THAT(StepsAt(0), ElementsAre("dropped timeline 1 is deleted on n6"));
}

TEST_F(CopyHealthTest, AnOrphanIsKeptAndBlocksNothing) {
  view_.catalog->named.clear();
  const ClusterHealth health = AssessHealth(view_);
  EXPECT_THAT(health.pgs, IsEmpty());
  EXPECT_EQ(health.orphans.at(0).timeline, kMain);
  EXPECT_THAT(StepsAt(0), IsEmpty());
}

TEST_F(CopyHealthTest, AVolumeThatRecoverHasYetToCloneIsNoOrphan) {
  Main(1).name = "main";
  view_.catalog->named = {{kClone, {"main", PgId(1)}}};
  EXPECT_THAT(AssessHealth(view_).orphans, IsEmpty());
}

TEST_F(CopyHealthTest, ADropReachesADiskThatStillCopies) {
  DropMain();
  Segment(6).copies.clear();
  Segment(6).fill.emplace();
  EXPECT_THAT(StepsAt(0), ElementsAre("dropped timeline 1 is deleted on n1 n2 n3 n4 n5 n6"));
}

TEST_F(CopyHealthTest, TheManifestDecidesWhichPgsCount) {
  quorum::SegmentReport grown = Segment(1);
  grown.membership.pg = PgId(2);
  grown.copies[0] = {};
  grown.copies[0].timeline = kMain;
  Disk(1).segments.push_back(grown);
  EXPECT_EQ(AssessHealth(view_).pgs.size(), 1U) << "its writer died while it grew the volume";
  CloneOn({1, 2, 3, 4, 5, 6});
  Main(3).pg_count = 2;
  Main(3).own_pgs.emplace_back(2);
  EXPECT_EQ(AssessHealth(view_).pgs.size(), 2U);
  Disk(1).segments.pop_back();
  EXPECT_THAT(AssessHealth(view_).vanished, ElementsAre("main"));
  Segment(3).copies[1].pg_count = 2;
  EXPECT_THAT(AssessHealth(view_).vanished, ElementsAre("clone", "main"));
}

}  // namespace
}  // namespace hexad::compute
