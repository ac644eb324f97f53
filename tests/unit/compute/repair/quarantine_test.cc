#include "compute/repair/core/quarantine.h"

#include <gtest/gtest.h>

#include <string>

namespace hexad::compute {
namespace {

// Six nodes store a volume and its clone in one PG. n4 is quarantined.
class Quarantine : public testing::Test {
 protected:
  Quarantine() {
    view_.cluster = ClusterId(9);
    view_.orders.emplace();
    view_.catalog.emplace();
    quorum::SegmentReport segment;
    segment.membership.pg = PgId(1);
    for (const char* name : {"main", "clone"}) {
      quorum::CopyReport& copy = segment.copies.emplace_back();
      copy.timeline = TimelineId(++segment.timelines);
      copy.name = name;
      copy.pg_count = 1;
      view_.catalog->named[copy.timeline] = {name, PgId(1)};
    }
    segment.copies[0].own_pgs = {PgId(1)};
    segment.copies[1].parent = TimelineId(1);
    for (int n = 1; n <= 6; ++n) {
      quorum::DiskReport& disk = view_.reports[Id(n)];
      disk.node = Id(n);
      disk.az = view_.nodes[Id(n)] = AzId(std::to_string((n - 1) / 2));
      disk.incarnation = Incarnation(n);
      disk.cluster = view_.cluster;
      disk.quarantined = n == 4;
      view_.founders.push_back({disk.node, disk.az, disk.incarnation});
      segment.membership.members.push_back({disk.node, disk.az, disk.incarnation});
    }
    for (auto& [id, disk] : view_.reports) disk.segments = {segment};
  }

  static NodeId Id(int n) { return NodeId("n" + std::to_string(n)); }
  void LoseClone(int n) {
    quorum::SegmentReport& segment = view_.reports.at(Id(n)).segments[0];
    segment.copies.pop_back();
    --segment.timelines;
  }
  bool IsDiscarded() const {
    RepairPlan plan;
    PlanDiscards(view_, AssessHealth(view_), plan);
    EXPECT_EQ(plan.steps.size() + plan.waits.size(), 1u);
    if (plan.steps.empty()) return false;
    EXPECT_EQ(std::get<DiscardStep>(plan.steps[0]).order.disk, Incarnation(4));
    return true;
  }

  ClusterView view_;
};

TEST_F(Quarantine, LastsUntilEveryVolumeHasAWriteQuorumElsewhere) {
  LoseClone(6);
  EXPECT_TRUE(IsDiscarded());
  for (const int n : {5, 3, 2, 1}) {
    LoseClone(n);
    EXPECT_FALSE(IsDiscarded()) << n;
  }
}

TEST_F(Quarantine, LastsWhileTheRegistersHaveNoWriteQuorum) {
  view_.reports.erase(Id(1));
  EXPECT_TRUE(IsDiscarded());
  view_.reports.at(Id(2)).votes = false;
  EXPECT_FALSE(IsDiscarded());
}

TEST_F(Quarantine, LastsIfNoOtherNodeHasThePg) {
  for (const int n : {1, 2, 3, 5, 6}) view_.reports.at(Id(n)).segments.clear();
  EXPECT_FALSE(IsDiscarded());
  view_.catalog.reset();
  EXPECT_FALSE(IsDiscarded());
}

TEST_F(Quarantine, EndsAlthoughAVolumeOfOtherNodesHasVanished) {
  view_.catalog->named[TimelineId(3)] = {"elsewhere", PgId(2)};
  ASSERT_EQ(AssessHealth(view_).vanished.size(), 1u);
  EXPECT_TRUE(IsDiscarded());
}

TEST_F(Quarantine, LastsDuringAHold) {
  (*view_.orders)[Id(4)].held_until = CommitTime(5);
  EXPECT_FALSE(IsDiscarded());
  view_.time = CommitTime(5);
  EXPECT_TRUE(IsDiscarded());
}

}  // namespace
}  // namespace hexad::compute
