// How often the manifest is written for what is retained, and what it says then.
#include "compute/core/retention_marks.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "compute/core/commit_clock.h"

namespace hexad::compute {
namespace {

constexpr int64_t kMillisecond = 1000;  // of commit time

RetentionMarks Marks() { return {RetentionMarks::kShortestStep, Duration::Seconds(2)}; }

struct Written {
  int times = 0;
  Lsn from;
};

// A commit of `bytes` each millisecond, durable at once, for so long.
Written Write(RetentionMarks& marks, int64_t milliseconds, uint64_t bytes) {
  Written written;
  for (int64_t i = 1; i <= milliseconds; ++i) {
    const Lsn commit(static_cast<uint64_t>(i));
    marks.Issued(commit, CommitTime(i * kMillisecond), {bytes, bytes});
    if (const auto retain = marks.Due(commit, CommitClock::kMoment)) {
      ++written.times;
      written.from = retain->from;
    }
  }
  return written;
}

TEST(RetentionMarks, LittleRetainedLogDoesNotWriteTheManifestAllTheTime) {
  RetentionMarks marks = Marks();
  quorum::Retention retention;
  retention.log_bytes = 0;
  marks.SetRetention(retention);
  const Written written = Write(marks, 5000, 100);
  EXPECT_LE(written.times, 6) << "at most one in a second, and the first";
  EXPECT_GE(written.from, Lsn(3000)) << "and it follows";
}

TEST(RetentionMarks, TheWindowMovesInAThirtySecondOfItsLength) {
  RetentionMarks marks = Marks();
  quorum::Retention retention;
  retention.window_ms = 320'000;
  marks.SetRetention(retention);
  EXPECT_LE(Write(marks, 60'000, 100).times, 7);
}

TEST(RetentionMarks, NothingInReachIsForgotten) {
  RetentionMarks marks = Marks();
  quorum::Retention retention;
  retention.log_bytes = 100'000;
  marks.SetRetention(retention);
  const Written written = Write(marks, 10'000, 100);
  EXPECT_LE(written.from, Lsn(10'000 - 1'000)) << "a thousand commits are 100,000 bytes";
  EXPECT_GE(written.from, Lsn(10'000 - 4'000));
}

TEST(RetentionMarks, AnAutomaticLogLimitFollowsTheDisksAndGivesWayBeforeWritesDo) {
  constexpr uint64_t kGiB = uint64_t{1} << 30;
  RetentionMarks marks = Marks();
  const auto report = [&](uint64_t free_bytes) {
    return marks.FollowDisks(quorum::DiskSpace{free_bytes, kGiB}.headroom());
  };
  EXPECT_EQ(report(41 * kGiB), Lsn::None());
  EXPECT_EQ(marks.log_limit_bytes(), 20 * kGiB);
  EXPECT_LE(Write(marks, 10'000, 1 << 20).from, Lsn(1)) << "10 GiB stay";
  report(2 * kGiB);
  EXPECT_EQ(marks.log_limit_bytes(), kGiB);
  EXPECT_GE(report(kGiB + kGiB / 4), Lsn(8'000)) << "without waiting for a commit";
  marks.SetRetention({.log_bytes = 5 * kGiB});
  EXPECT_EQ(marks.log_limit_bytes(), 5 * kGiB) << "a user's limit stays";
}

TEST(RetentionMarks, ALoadThatFillsTheDisksCanBeUndoneButADeletionFreesThem) {
  constexpr uint64_t kMiB = 1 << 20;
  const quorum::Headroom low = quorum::DiskSpace{1024 * kMiB, 1024 * kMiB}.headroom();
  const std::string page(kMiB, 'x');
  const quorum::PageChange added{PageNo(1), quorum::RecordKind::kNewPage, Lsn::None(), page};
  const quorum::PageChange freed{PageNo(1), quorum::RecordKind::kNewPage, Lsn::None(), {}};
  RetentionMarks marks = Marks();
  uint64_t commits = 0;
  const auto commit = [&](const quorum::PageChange& change, int64_t growth_mib) {
    const Lsn lsn(++commits);
    const CommitTime time(static_cast<int64_t>(commits) * 1000 * kMillisecond);
    marks.Issued(lsn, time, SizeOfCommit({1, {&change, 1}, time, 0, 1, growth_mib << 20}));
    return std::max(marks.Due(lsn, CommitClock::kMoment).value().from, marks.FollowDisks(low));
  };
  for (int i = 0; i < 2'000; ++i) ASSERT_EQ(commit(added, 1), Lsn::None());
  EXPECT_EQ(commit(freed, -100), Lsn(2'001));
  for (int i = 0; i < 64; ++i) ASSERT_EQ(commit(added, 0), Lsn(2'001)) << "up to 64 MiB may stay";
  EXPECT_EQ(commit(added, 0), Lsn(2'066));

  const std::vector<quorum::PageChange> table(20'000, freed);
  EXPECT_GT(SizeOfCommit({1, table, {}}).obsolete_bytes, 64 * kMiB) << "DynamoDB reports no growth";
  EXPECT_EQ(commit({PageNo(1), quorum::RecordKind::kTruncate, Lsn::None(), {}}, 0), Lsn(2'067));
}

// A year passes between two commits: the cluster was stopped, or the clock has jumped.
TEST(RetentionMarks, ALongPauseCountsAsOneStep) {
  RetentionMarks marks = Marks();
  marks.SetRetention({.window_ms = 10'000});
  Write(marks, 2'000, 100);
  const int64_t year_ms = int64_t{365} * 86'400'000;
  Lsn from;
  const auto commit_after_the_pause = [&](uint64_t first, uint64_t last) {
    for (uint64_t i = first; i <= last; ++i) {
      marks.Issued(Lsn(i), CommitTime((year_ms + static_cast<int64_t>(i)) * kMillisecond),
                   {100, 100});
      if (const auto retain = marks.Due(Lsn(i), CommitClock::kMoment)) from = retain->from;
    }
  };
  commit_after_the_pause(2'001, 10'000);
  EXPECT_EQ(from, Lsn::None());
  commit_after_the_pause(10'001, 12'001);
  EXPECT_EQ(from, Lsn(2'001));
}

TEST(RetentionMarks, AShorterWindowTakesEffectAtOnce) {
  RetentionMarks marks = Marks();
  marks.SetRetention({.window_ms = 320'000});
  EXPECT_EQ(Write(marks, 60'001, 100).from, Lsn::None());
  EXPECT_EQ(marks.SetRetention({.window_ms = 20'000}), Lsn(40'001));
}

// The marks of a time that was wrong do not keep those of the right time from being set, or passed.
TEST(RetentionMarks, AfterAClockThatWasAheadTimesCountAnew) {
  RetentionMarks marks = Marks();
  marks.Issued(Lsn(1), CommitTime(int64_t{86'400'000} * kMillisecond), {100, 100});
  ASSERT_TRUE(marks.Due(Lsn(1), CommitClock::kMoment).has_value());
  quorum::Retention retention;
  retention.window_ms = 3'000;
  marks.SetRetention(retention);
  Lsn from;
  for (uint64_t i = 2; i <= 10'000; ++i) {
    marks.Issued(Lsn(i), CommitTime(static_cast<int64_t>(i) * kMillisecond), {100, 100});
    if (const auto retain = marks.Due(Lsn(i), CommitClock::kMoment)) from = retain->from;
  }
  EXPECT_GE(from, Lsn(5'000));
  EXPECT_LE(from, Lsn(7'000));
}

}  // namespace
}  // namespace hexad::compute
