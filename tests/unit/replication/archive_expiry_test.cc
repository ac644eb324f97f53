#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/replication/made_series.h"

namespace hexad::backup {
namespace {

// Objects of five commits, and an image after each ten, up to LSN 150.
struct LongSeries : MadeSeries {
  std::map<uint64_t, std::string> chunks = {{100, last_chunk}};

  LongSeries() {
    for (uint64_t lsn = 110; lsn <= 150; lsn += 10) {
      Log(lsn - 5);
      Log(lsn);
      Image();
      chunks[lsn] = last_chunk;
    }
  }
  uint64_t Oldest() const { return catalog().Ranges().front().first_state.value(); }
};

TEST(ArchiveExpiry, KeepsTheWindowAndOneImageMore) {
  const LongSeries s;
  const ExpiryCounts deleted = s.ExpireAllBut(12);
  EXPECT_EQ(s.Oldest(), 120u) << "138 needs the image at 130";
  EXPECT_EQ(s.catalog().Ranges().size(), 1u);
  EXPECT_EQ(deleted.images, 2u);
  EXPECT_FALSE(s.Has(s.chunks.at(110)));
  EXPECT_TRUE(s.Check().problems.empty());
  EXPECT_EQ(s.ExpireAllBut(12).log_objects, 0u) << "a stopped backup never expires further";
}

TEST(ArchiveExpiry, ANameThatIsListedTwiceExpiresNothingMore) {
  const LongSeries s;
  ASSERT_TRUE(CreateSnapshot(s.reader, "before", Lsn(103)).ok());
  const Catalog once = s.catalog();
  const auto doubled = [](const auto& names) {
    auto all = names;
    all.insert(all.end(), names.begin(), names.end());
    return all;
  };
  const Catalog twice({doubled(once.log()), doubled(once.images()), doubled(once.snapshots())});
  const Duration keep = Duration::Micros(120);
  ASSERT_THAT(FindExpired(once, keep).images, ::testing::SizeIs(1));
  EXPECT_EQ(FindExpired(twice, keep).images, FindExpired(once, keep).images);
  EXPECT_EQ(FindExpired(twice, keep).log, FindExpired(once, keep).log);
  EXPECT_EQ(twice.snapshots(), once.snapshots());
}

TEST(ArchiveExpiry, ASnapshotNeedsTheChunksOfSomeImageBeforeIt) {
  LongSeries s;
  s.store.objects().erase(s.chunks.at(100));
  s.store.objects().erase(s.chunks.at(120));
  EXPECT_TRUE(absl::IsFailedPrecondition(CreateSnapshot(s.reader, "lost", Lsn(103)).status()));
  EXPECT_TRUE(CreateSnapshot(s.reader, "from-110", Lsn(123)).ok());
}

TEST(ArchiveExpiry, KeepsASnapshotUntilItIsForgotten) {
  const LongSeries s;
  ASSERT_EQ(CreateSnapshot(s.reader, "before", Lsn(103)).value().time, TimeOf(103));
  EXPECT_TRUE(absl::IsAlreadyExists(CreateSnapshot(s.reader, "before", Lsn(104)).status()));
  EXPECT_TRUE(absl::IsFailedPrecondition(CreateSnapshot(s.reader, "later", Lsn(151)).status()));
  s.ExpireAllBut(0);
  EXPECT_EQ(s.StateAt(std::string("before")), 103u);
  EXPECT_EQ(s.Replayed(103).size(), 4u);
  EXPECT_EQ(s.StateAt(Lsn(112)), 0u);
  EXPECT_TRUE(s.Check().problems.empty());
  ASSERT_TRUE(ForgetSnapshot(s.reader, "before").ok());
  s.ExpireAllBut(0);
  EXPECT_FALSE(s.Has(s.chunks.at(100)));
}

TEST(ArchiveExpiry, KeepsTheLogThatLeadsToAForkBeforeTheWindow) {
  LongSeries s;
  s.Backtrack(102, 299, /*now=*/2990);
  s.Log(302);
  s.ExpireAllBut(1);
  EXPECT_THAT(s.Replayed(301), ::testing::ElementsAre(100, 101, 102, 300, 301));
}

TEST(ArchiveExpiry, KeepsTheLastStateThatRestoresWhileAGapHasNoImage) {
  LongSeries s;
  s.Log(153);
  s.Jump(At(500), JumpCause::kLogGone);
  s.Log(600);
  s.Log(700);
  s.ExpireAllBut(1);
  EXPECT_EQ(s.StateAt(Newest{}), 153u);
}

TEST(ArchiveExpiry, KeepsTheChunksOfAnUnfinishedImageUntilTheWindowHasPassed) {
  LongSeries s;
  s.Log(152);
  s.store.objects().erase(s.Image());
  const std::string unfinished = s.last_chunk;
  s.Log(190);
  s.ExpireAllBut(0);
  EXPECT_TRUE(s.Has(unfinished));
  for (uint64_t lsn = 191; lsn <= 194; ++lsn) {
    s.Log(lsn);
    s.Image();
  }
  s.ExpireAllBut(0);
  EXPECT_FALSE(s.Has(unfinished));
}

TEST(ArchiveExpiry, ACommitUnderAClockThatIsBehindEndsNoWindow) {
  const LongSeries s;
  Listing listing{s.catalog().log(), s.catalog().images(), {}};
  listing.log.push_back({Lsn(151), Lsn(150), Lsn(150), CommitTime(1), CommitTime(1)});
  listing.log.push_back({Lsn(152), Lsn(151), Lsn(151), TimeOf(152), TimeOf(152)});
  EXPECT_TRUE(FindExpired(Catalog(listing), Duration::Micros(600)).log.empty());
}

TEST(ArchiveExpiry, ACommitUnderAClockThatIsAheadLeavesHalfOfTheWindow) {
  const LongSeries s;
  Listing listing{s.catalog().log(), s.catalog().images(), {}};
  const CommitTime future(int64_t{1} << 50);
  listing.log.push_back({Lsn(151), Lsn(150), Lsn(150), future, future});
  EXPECT_TRUE(FindExpired(Catalog(listing), Duration::Micros(1000)).log.empty());
}

TEST(ArchiveExpiry, DeletesOnlyWhatEveryPassFoundExpiredForTheWholeDelay) {
  const LongSeries s;
  const Duration hour = Duration::Seconds(3600);
  DeletionDelay delay(hour);
  const auto pass = [&](int hours, int64_t keep_us) {
    return Expire(s.reader, Duration::Micros(keep_us), delay, Instant() + hour * hours).value();
  };
  EXPECT_EQ(pass(0, 0).images, 0u);
  EXPECT_EQ(pass(1, 10'000).images, 0u);
  EXPECT_EQ(pass(2, 0).images, 0u) << "the pass before found it needed";
  const ExpiryCounts indexes = pass(3, 0);
  EXPECT_GT(indexes.images, 0u);
  EXPECT_EQ(indexes.chunks, 0u) << "chunks wait once their index is gone";
  EXPECT_EQ(pass(4, 0).chunks, indexes.images);
}

TEST(ArchiveExpiry, DeletingASeriesLeavesOtherObjects) {
  const LongSeries s;
  s.store.objects()["v/s2/log/other"] = "";
  ASSERT_TRUE(DeleteSeries(s.reader).ok());
  EXPECT_EQ(s.store.objects().size(), 1u);
}

}  // namespace
}  // namespace hexad::backup
