// When the repairer expires the history of a volume without a writer.
#include "compute/repair/core/expiry_planner.h"

#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"

namespace hexad::compute {
namespace {

// One volume with VDL 9 and a window of a minute.
class ExpiryPlannerTest : public ::testing::Test {
 protected:
  ExpiryPlannerTest() {
    quorum::SegmentReport segment;
    segment.membership.pg = PgId(1);
    for (int i = 0; i < 6; ++i) {
      segment.membership.members.push_back(
          {Node(i), AzId(absl::StrCat(i / 2)), Incarnation(1 + i)});
    }
    quorum::CopyReport& copy = segment.copies.emplace_back();
    copy.timeline = TimelineId(5);
    copy.pg_count = 1;
    copy.begun = EpochId{1, 1};
    copy.retention.emplace();
    copy.retention->vdl = Lsn(9);
    copy.retention->window_ms = 60'000;
    for (int i = 0; i < 6; ++i) view.reports[Node(i)].segments = {segment};
    view.catalog.emplace().named[copy.timeline] = {"v", PgId(1)};
    health.pgs.emplace_back().membership = segment.membership;
    health.pgs[0].up = quorum::MemberSet::FirstN(6);
  }

  static NodeId Node(int i) { return NodeId(absl::StrCat("n", i)); }
  quorum::CopyReport& Copy(int i) { return view.reports[Node(i)].segments[0].copies[0]; }
  // The last order of that many seconds.
  quorum::ExpireHistory::Volume RunFor(int seconds) {
    quorum::ExpireHistory::Volume last;
    for (int i = 0; i < seconds; ++i, now = now + Duration::Seconds(1)) {
      if (const auto order = planner.Plan(view, health, now)) last = order->volumes.at(0);
    }
    return last;
  }

  ClusterView view;
  ClusterHealth health;
  ExpiryPlanner planner{Duration::Seconds(10)};
  Instant now = Instant() + Duration::Seconds(1'000'000);
};

TEST_F(ExpiryPlannerTest, WaitsAWindowAndThenForAWriteQuorum) {
  EXPECT_EQ(RunFor(60).retain_from, Lsn::None());
  EXPECT_EQ(RunFor(1).retain_from, Lsn(9));
  for (int i = 0; i < 3; ++i) Copy(i).retention->retained_from = Lsn(9);
  EXPECT_EQ(RunFor(10).pgmrpl, Lsn::None());
  Copy(3).retention->retained_from = Lsn(9);
  EXPECT_EQ(RunFor(1).pgmrpl, Lsn(9));
  EXPECT_EQ(RunFor(9).pgmrpl, Lsn::None());
  EXPECT_EQ(RunFor(1).pgmrpl, Lsn(9)) << "repeated for restarted nodes";
}

// The window is longer than the time that a writer has to reconnect.
TEST_F(ExpiryPlannerTest, DowntimeDoesNotCount) {
  for (int i = 0; i < 6; ++i) Copy(i).retention->window_ms = 3'600'000;
  EXPECT_EQ(RunFor(3600).retain_from, Lsn::None());
  EXPECT_EQ(RunFor(1).retain_from, Lsn(9));
}

TEST_F(ExpiryPlannerTest, TimeWithoutAWriteQuorumDoesNotCount) {
  for (int i = 0; i < 6; ++i) Copy(i).retention->window_ms = 3'600'000;
  RunFor(1001);
  health.pgs[0].up = quorum::MemberSet::FirstN(3);
  EXPECT_EQ(RunFor(5000).retain_from, Lsn::None());
  health.pgs[0].up = quorum::MemberSet::FirstN(4);
  RunFor(600);
  now = now + Duration::Seconds(5000);  // the repairer is frozen
  EXPECT_EQ(RunFor(2001).retain_from, Lsn::None());
  EXPECT_EQ(RunFor(1).retain_from, Lsn(9));
}

TEST_F(ExpiryPlannerTest, AWriterHasTimeToReconnect) {
  Copy(5).retention->writer_connected = true;
  EXPECT_EQ(RunFor(100).retain_from, Lsn::None());
  Copy(5).retention->writer_connected = false;
  EXPECT_EQ(RunFor(60).retain_from, Lsn::None());
  EXPECT_EQ(RunFor(1).retain_from, Lsn(9));
}

TEST_F(ExpiryPlannerTest, StaleMembersDoNotShortenTheWindow) {
  Copy(0).retention->window_ms = Copy(1).retention->window_ms = 0;
  EXPECT_EQ(RunFor(60).retain_from, Lsn::None());
}

TEST_F(ExpiryPlannerTest, NothingExpiresInAnInterruptedEpochOrAfterALostQuorum) {
  Copy(0).pg_count = 2;
  EXPECT_EQ(RunFor(100).retain_from, Lsn::None());
  Copy(0).retention->epoch_opened = true;
  EXPECT_EQ(RunFor(100).retain_from, Lsn(9));
  health.pgs[0].lost = true;
  EXPECT_EQ(RunFor(100).retain_from, Lsn::None());
}

TEST_F(ExpiryPlannerTest, AnUnusedBacktrackGetsAnEmptyCommitAfterAWindowWithoutAWriter) {
  for (int i = 0; i < 6; ++i) Copy(i).retention->needs_commit = true;
  RunFor(60);
  EXPECT_TRUE(planner.need_commit().empty());
  RunFor(1);
  EXPECT_EQ(planner.need_commit(), std::vector<std::string>{"v"});
  RunFor(1);
  EXPECT_TRUE(planner.need_commit().empty());
  Copy(5).retention->writer_connected = true;
  RunFor(59);
  EXPECT_TRUE(planner.need_commit().empty()) << "the writer makes it";
}

TEST_F(ExpiryPlannerTest, ABacktrackStartsTheWindowAgain) {
  RunFor(50);
  for (int i = 0; i < 6; ++i) {
    Copy(i).begun = EpochId{2, 2};
    Copy(i).retention->vdl = Lsn(2000);
  }
  EXPECT_EQ(RunFor(60).retain_from, Lsn::None());
  EXPECT_EQ(RunFor(1).retain_from, Lsn(2000));
}

TEST(CommitAges, TrailsTheWindowByAtMostOneStepInBoundedMemory) {
  quorum::CommitAges ages;
  ages.SetWindow(Duration::Millis(320));
  for (int i = 1; i <= 2000; ++i) {
    const Instant now = Instant() + Duration::Millis(i);
    ages.Observe(Lsn(i), now);
    const auto expired = static_cast<int>(ages.Expired(now).value());
    ASSERT_LE(expired, std::max(0, i - 320));
    ASSERT_GE(expired, i - 330);
    ASSERT_LE(ages.size(), 66U);
  }
}

}  // namespace
}  // namespace hexad::compute
