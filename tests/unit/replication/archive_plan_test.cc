// What a series offers, and from which objects.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "replication/core/common_time.h"
#include "tests/unit/replication/made_series.h"

namespace hexad::backup {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

Range Between(uint64_t first, uint64_t last) {
  return {TimeOf(first), TimeOf(last), Lsn(first), Lsn(last)};
}

TEST(ArchivePlan, ATimeMeansTheLastCommitAtOrBeforeIt) {
  MadeSeries s;
  s.Log(103);
  s.Log(106);
  EXPECT_EQ(s.StateAt(CommitTime(1025)), 102u);
  EXPECT_EQ(s.StateAt(CommitTime(1035)), 103u) << "between two objects";
  EXPECT_EQ(s.StateAt(CommitTime(1005)), 100u);
  EXPECT_EQ(s.StateAt(CommitTime(1060)), 106u);
  EXPECT_EQ(s.StateAt(Newest{}), 106u);
  EXPECT_THAT(s.Replayed(105), ElementsAre(100, 101, 102, 103, 104, 105));
}

TEST(ArchivePlan, ATargetOutsideTheRangeOrInAGapIsNeverRounded) {
  MadeSeries s;
  s.Log(103);
  s.Jump(At(200), JumpCause::kLogGone);
  s.Log(202);
  EXPECT_THAT(s.catalog().Ranges(), ElementsAre(Between(100, 103))) << "the gap has no image yet";
  EXPECT_EQ(s.StateAt(Newest{}), 103u);
  s.Image(201);
  EXPECT_THAT(s.catalog().Ranges(), ElementsAre(Between(100, 103), Between(201, 202)));
  for (const int64_t time : {999, 1031, 1999, 2005, 2021})
    EXPECT_EQ(s.StateAt(CommitTime(time)), 0u) << time;
  for (const uint64_t lsn : {99, 150, 200, 203}) EXPECT_EQ(s.StateAt(Lsn(lsn)), 0u) << lsn;
  EXPECT_THAT(s.Replayed(202), ElementsAre(201, 202));
}

TEST(ArchivePlan, AGroupGetsTheNewestTimeThatAllOfItsSeriesCover) {
  MadeSeries a;
  MadeSeries b;
  const auto common = [&] { return NewestCommonTime(std::vector{a.catalog(), b.catalog()}); };
  a.Log(109);
  b.Log(104);
  EXPECT_EQ(common(), TimeOf(104));
  a.Jump(At(200), JumpCause::kLogGone);
  a.Image();
  a.Log(205);
  b.Log(150);
  EXPECT_EQ(common(), TimeOf(109)) << "the end of b is in the gap of a";
  b.Log(203);
  EXPECT_EQ(common(), TimeOf(203));
}

TEST(ArchivePlan, AnIdleSeriesCoversTheTimeUntilItsBackupLastHeardOfNoCommit) {
  MadeSeries idle;
  MadeSeries busy;
  busy.Log(109);
  const auto common_if_idle_until = [&](uint64_t lsn) {
    std::vector series = {idle.catalog(), busy.catalog()};
    series[0].NoteCaughtUp({Lsn(100), CommitTime(TimeOf(lsn).value() + kCommitNewsDelay.micros())});
    return NewestCommonTime(series);
  };
  EXPECT_EQ(common_if_idle_until(105), TimeOf(105));
  EXPECT_EQ(common_if_idle_until(120), TimeOf(109));
}

TEST(ArchivePlan, SeriesThatDoNotOverlapHaveNoCommonTime) {
  MadeSeries early;
  MadeSeries late;
  late.store.objects().clear();
  late.position.reset();
  late.Jump(At(200), JumpCause::kStart);
  late.Image();
  EXPECT_EQ(NewestCommonTime(std::vector{early.catalog(), late.catalog()}), std::nullopt);
}

TEST(ArchivePlan, AMissingObjectIsAGap) {
  MadeSeries s;
  s.Log(103);
  s.store.objects().erase(s.Log(106));
  s.Log(109);
  EXPECT_THAT(s.catalog().Ranges(), ElementsAre(Between(100, 103)));
  EXPECT_EQ(s.StateAt(CommitTime(1045)), 0u);
  EXPECT_THAT(s.Check(VerifyDepth::kListing).problems,
              ElementsAre(HasSubstr("newest state"), HasSubstr("is missing")));
}

TEST(ArchivePlan, AnAbandonedBranchWhoseBaseHasExpiredIsNoFinding) {
  MadeSeries s;
  const std::string oldest_image = s.reader.FullName(PathOf(s.catalog().images().front()));
  const std::string oldest_log = s.Log(103);
  s.Log(106);
  s.Image();
  s.Log(109);
  const std::string backtrack = s.Backtrack(102, 199, /*now=*/1100);
  s.Log(202);
  s.Backtrack(108, 299, /*now=*/2100);
  s.Log(302);
  for (const std::string& expired : {oldest_image, oldest_log, backtrack}) {
    ASSERT_EQ(s.store.objects().erase(expired), 1u);
  }
  EXPECT_FALSE(s.catalog().CanRestore(Lsn(202)));
  EXPECT_THAT(s.Check(VerifyDepth::kListing).problems, ElementsAre());
}

TEST(ArchivePlan, ATimeMeansWhatWasVisibleThenAlsoIfABacktrackUndidIt) {
  MadeSeries s;
  s.Log(105);
  s.Backtrack(102, 299, /*now=*/2000);
  EXPECT_EQ(s.StateAt(Newest{}), 102u);
  s.Log(301);
  EXPECT_EQ(s.StateAt(CommitTime(1045)), 104u);
  EXPECT_EQ(s.StateAt(CommitTime(1999)), 105u);
  EXPECT_EQ(s.StateAt(CommitTime(2000)), 102u);
  EXPECT_EQ(s.catalog().Ranges().size(), 1u);
  EXPECT_THAT(s.Replayed(301), ElementsAre(100, 101, 102, 300, 301));
}

TEST(ArchivePlan, ABacktrackThatWasNoticedLateOffersNoTimeUntilCommitsFollow) {
  MadeSeries s;
  s.Log(105);
  s.Backtrack(102, 299, /*now=*/9000);
  EXPECT_EQ(s.catalog().Ranges().back().to, TimeOf(105));
  EXPECT_FALSE(s.catalog().Locate(TimeOf(300)).has_value());
  s.Log(301);
  EXPECT_EQ(s.StateAt(TimeOf(300)), 300u);
}

// Found by the simulator. Expiry deletes the objects in any order.
TEST(ArchivePlan, NoRangeStartsAtABacktrackThatWasNoticedAfterCommitsWithoutABase) {
  MadeSeries s;
  s.Log(103);
  const std::string before = s.Log(105);
  s.Backtrack(102, 299, /*now=*/3050);
  const std::string after = s.Log(301);
  s.Log(309);
  s.store.objects().erase(before);
  s.store.objects().erase(after);
  EXPECT_EQ(s.StateAt(CommitTime(3050)), 0u) << "the volume was at LSN 305";
  EXPECT_THAT(s.catalog().Ranges(), ElementsAre(Between(100, 103)));
  s.ExpireAllBut(0);
  EXPECT_EQ(s.StateAt(Newest{}), 103u);
}

// Found by the simulator. The backup names the second jump after the first fork's commit.
TEST(ArchivePlan, AJumpCountsAfterTheCommitsBeforeItAlsoIfTheBackupsClockIsBehind) {
  for (const JumpCause cause : {JumpCause::kBacktrack, JumpCause::kLogGone}) {
    MadeSeries s;
    s.Log(109);
    s.Backtrack(102, 299, /*now=*/1060);
    s.Jump({follow::kMadeTimeline, Lsn(104), TimeOf(104), Lsn(499)}, cause, /*now=*/1070);
    EXPECT_EQ(s.catalog().Ranges().front().to, TimeOf(109));
    for (uint64_t lsn = 100; lsn <= 109; ++lsn) EXPECT_EQ(s.StateAt(TimeOf(lsn)), lsn);
    for (const Range& range : s.catalog().Ranges()) EXPECT_NE(s.StateAt(range.to), 0u);
    EXPECT_EQ(s.StateAt(Newest{}), 104u);
  }
}

TEST(ArchivePlan, TheObjectsOfTwoProcessesMayOverlap) {
  MadeSeries s;
  s.Log(103);
  s.Log(106);
  s.position = At(100);
  s.Log(104);
  s.Log(108);
  EXPECT_THAT(s.catalog().covered(), ElementsAre(NameOf(follow::MadeCommits(At(100), 103))))
      << "an object that another overlaps only in part does not expire";
  EXPECT_THAT(s.catalog().Ranges(), ElementsAre(Between(100, 108)));
  for (uint64_t lsn = 101; lsn <= 108; ++lsn) {
    EXPECT_EQ(s.StateAt(TimeOf(lsn)), lsn);
    EXPECT_EQ(s.Replayed(lsn).size(), lsn - 99);
  }
}

TEST(ArchivePlan, TheLogOfAnotherCopyOfTheClusterIsNeverApplied) {
  MadeSeries s;
  s.Log(103);
  s.position->time = CommitTime(1031);
  s.Log(106);
  const Plan plan = s.catalog().PlanFor(Lsn(106)).value();
  const absl::Status status = s.reader.Replay(plan.log, At(100), plan.state,
                                              [](const Commits&) { return absl::OkStatus(); });
  EXPECT_THAT(status.message(), HasSubstr("two copies of a cluster"));
}

TEST(ArchiveNames, OnlyExactNamesAreObjectsOfTheSeries) {
  const LogName name{Lsn(0xab), Lsn(5), Lsn(4), CommitTime(-1), CommitTime(7)};
  const std::string path = PathOf(name);
  EXPECT_EQ(ParseLogName(path), name);
  for (const std::string& other :
       {path + "~", path.substr(1), path + ".gap.bak", std::string("log/"), std::string()}) {
    EXPECT_EQ(ParseLogName(other), std::nullopt) << other;
  }
  EXPECT_EQ(ParseLogName(PathOf(LogName{Lsn(5), Lsn(5), Lsn(5), {}, {}})), std::nullopt)
      << "no commit";
  const SnapshotName snapshot{"before-upgrade", Lsn(3), CommitTime(4)};
  EXPECT_EQ(ParseSnapshotName(PathOf(snapshot)), snapshot);
}

TEST(ArchiveVerify, ComparesEachImageWithTheReplayedLog) {
  MadeSeries s;
  s.Log(103);
  s.Image();
  s.Log(106);
  s.Image(105);
  const Verified intact = s.Check();
  EXPECT_TRUE(intact.problems.empty());
  EXPECT_EQ(intact.compared_images, 2u);
  s.Log(109);
  const std::string wrong = s.Image(108, /*holds=*/107);
  EXPECT_THAT(s.Check(VerifyDepth::kNewest).problems, ElementsAre(HasSubstr(wrong + " differs")));
}

TEST(ArchiveVerify, FailsIfNoImageLeadsToTheNewestState) {
  MadeSeries s;
  s.Log(103);
  std::erase_if(s.store.objects(),
                [](const auto& object) { return object.first.starts_with("v/s1/image/"); });
  EXPECT_THAT(s.Check().problems, ElementsAre(HasSubstr("LSN 103, cannot be restored")));
}

TEST(ArchiveVerify, NamesEachDamagedOrMissingObject) {
  MadeSeries s;
  const std::string chunk = s.last_chunk;
  s.Log(103);
  const std::string log = s.Log(106);
  s.store.objects()[log].pop_back();
  s.store.objects()[chunk].back() = 'x';
  EXPECT_THAT(s.Check().problems, ElementsAre(HasSubstr(chunk), HasSubstr(log)));
  EXPECT_TRUE(s.Check(VerifyDepth::kListing).problems.empty());
  s.store.objects().erase(chunk);
  EXPECT_THAT(s.Check(VerifyDepth::kListing).problems,
              ElementsAre(HasSubstr(chunk + " is missing")));
}

}  // namespace
}  // namespace hexad::backup
