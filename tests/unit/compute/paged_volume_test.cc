// Reads and commits of a volume that caches pages only in memory.
#include "tests/unit/compute/paged_volume_fixture.h"

namespace hexad::compute {
namespace {

TEST_F(PagedVolumeTest, FullDisksAcceptOnlyMtrsThatFreeSpace) {
  space_ = {.free_bytes = 500, .reserve_bytes = 1000};
  RunFor(Duration::Seconds(2));
  const absl::Status refused = Commit({PageNo(0)}).status();
  EXPECT_EQ(UserErrorOf(refused), UserError::kReadOnly);
  EXPECT_TRUE(refused.GetPayload(kDiskSpacePayload).has_value());

  Mtr deletion = MtrOf({PageNo(0)});
  deletion.UseReserve();
  Mtr truncation = MtrOf({});
  truncation.Truncate(PageNo(1));
  for (const Mtr* mtr : {&deletion, &truncation}) {
    Visit([&](PagedVolume::Effects& out) {
      EXPECT_TRUE(
          volume_->TryCommit(*mtr, {CommitTime(++written_), std::nullopt}, cluster_.now, out)
              .value()
              .ok());
    });
  }
  space_.free_bytes = 900;
  RunFor(Duration::Seconds(2));
  EXPECT_TRUE(Commit({PageNo(0)}).ok());
}

TEST_F(PagedVolumeTest, ACommitWaitsIfOnlyTheLogInFlightMayFillTheDisks) {
  space_ = {.free_bytes = 510 + 2 * quorum::kRecordHeaderBytes, .reserve_bytes = 1000};
  RunFor(Duration::Seconds(2));
  const PagedVolume::Terms terms{CommitTime(++written_), std::nullopt};
  VisitOnce([&](PagedVolume::Effects& out) {
    EXPECT_TRUE(volume_->TryCommit(MtrOf({PageNo(0)}), terms, cluster_.now, out).value().ok());
    EXPECT_FALSE(volume_->TryCommit(MtrOf({PageNo(0)}), terms, cluster_.now, out).has_value());
  });
  EXPECT_TRUE(Commit({PageNo(0)}).ok());
}

TEST_F(PagedVolumeTest, APageIsReadOnceForEverybodyWhoWaits) {
  const Lsn vdl = volume_->core().vdl();
  Read(PageNo(1), vdl);
  Read(PageNo(1), vdl);
  ASSERT_EQ(asks_.size(), 1u);
  EXPECT_TRUE(reads_.empty());
  Give('x', vdl);
  ASSERT_EQ(reads_.size(), 2u);
  for (const auto& read : reads_) EXPECT_EQ(read.value().page[0], 'x');
  Read(PageNo(1), vdl);
  EXPECT_EQ(reads_.size(), 3u) << "it is cached now";
  EXPECT_TRUE(asks_.empty());
}

TEST_F(PagedVolumeTest, AnOlderVersionIsReadForOneReaderAndNotKept) {
  const Lsn before = volume_->core().vdl();
  ASSERT_TRUE(Commit({PageNo(0)}).ok());
  Read(PageNo(0), before);
  ASSERT_EQ(asks_.size(), 1u);
  EXPECT_EQ(asks_.front().question.read_point, before);
  Give('o', before);
  ASSERT_EQ(reads_.size(), 1u);
  EXPECT_EQ(reads_[0].value().page[0], 'o');
  Read(PageNo(0), volume_->core().vdl());
  ASSERT_EQ(reads_.size(), 2u);
  EXPECT_GT(reads_[1].value().page_lsn, before);
}

TEST_F(PagedVolumeTest, WhoReadsInOrderFindsTheNextPageAskedFor) {
  const Lsn vdl = volume_->core().vdl();
  Read(PageNo(0), vdl);
  Read(PageNo(1), vdl);
  Give('1', vdl);
  Read(PageNo(2), vdl);
  ASSERT_EQ(asks_.size(), 2u);
  EXPECT_EQ(asks_.back().question.page, PageNo(3));
  Give('2', vdl);
  Give('3', vdl);
  Read(PageNo(3), vdl);
  EXPECT_EQ(reads_.size(), 4u);
  EXPECT_TRUE(asks_.empty());
}

TEST_F(PagedVolumeTest, AnMtrIsHeldBackUntilItsPagesAreThere) {
  const Lsn vdl = volume_->core().vdl();
  EXPECT_TRUE(absl::IsUnknown(Commit({PageNo(0), PageNo(1), PageNo(2)}).status()));
  ASSERT_EQ(asks_.size(), 2u);
  Give('a', vdl);
  EXPECT_TRUE(absl::IsUnknown(commit_.status()));
  Give('b', vdl);
  ASSERT_TRUE(commit_.ok()) << commit_.status();
  EXPECT_GT(*commit_, vdl);
  EXPECT_TRUE(volume_->idle());
}

TEST_F(PagedVolumeTest, ALostPageEndsTheCommitThatNeedsIt) {
  EXPECT_TRUE(absl::IsUnknown(Commit({PageNo(1)}).status()));
  quorum::Refused damaged;
  damaged.reason = quorum::RefusalReason::kDamaged;
  while (!asks_.empty()) Answer(damaged);
  EXPECT_TRUE(absl::IsDataLoss(commit_.status())) << commit_.status();
  EXPECT_TRUE(volume_->idle());
}

TEST_F(PagedVolumeTest, WhatWaitsTooLongIsToldSo) {
  EXPECT_TRUE(absl::IsUnknown(Commit({PageNo(1)}).status()));
  Read(PageNo(1), volume_->core().vdl());
  for (int i = 0; i < 1000 && !volume_->idle(); ++i) {
    asks_.clear();  // lost
    RunFor(Duration::Millis(20));
  }
  EXPECT_EQ(UserErrorOf(commit_.status()), UserError::kRetry) << commit_.status();
}

TEST_F(PagedVolumeTest, WhatWasReadBeforeABacktrackIsAskedForAgain) {
  const Lsn first = volume_->core().vdl();
  ASSERT_TRUE(Commit({PageNo(0)}).ok());
  Read(PageNo(1), first);
  const PageReads::Ask old = asks_.front();
  asks_.clear();
  Step(Backtrack{first});
  RunFor(Duration::Seconds(1));
  ASSERT_EQ(volume_->core().vdl(), first);
  ASSERT_FALSE(asks_.empty());
  EXPECT_GT(asks_.front().question.to.epoch, old.question.to.epoch);
  asks_.push_front(old);
  Give('o', first);
  EXPECT_TRUE(reads_.empty()) << "the answer is of an earlier epoch";
  Give('n', first);
  ASSERT_EQ(reads_.size(), 1u);
  EXPECT_EQ(reads_[0].value().page[0], 'n');
}

TEST_F(PagedVolumeTest, WhoWaitsIsToldWhenItIsClosed) {
  EXPECT_TRUE(absl::IsUnknown(Commit({PageNo(1)}).status()));
  Read(PageNo(2), volume_->core().vdl());
  Visit([&](PagedVolume::Effects& out) { volume_->Close(cluster_.now, out); });
  EXPECT_EQ(UserErrorOf(commit_.status()), UserError::kReadOnly) << commit_.status();
  ASSERT_EQ(reads_.size(), 1u);
  EXPECT_TRUE(absl::IsFailedPrecondition(reads_[0].status())) << reads_[0].status();
}

class SmallCacheTest : public PagedVolumeTest {
 protected:
  SmallCacheTest() : PagedVolumeTest(/*cached_pages=*/1) {}
};

// Each page puts the others out, unless they are held.
TEST_F(SmallCacheTest, AnMtrOfMorePagesThanTheCacheHoldsGetsThrough) {
  const Lsn vdl = volume_->core().vdl();
  EXPECT_TRUE(absl::IsUnknown(Commit({PageNo(1), PageNo(2), PageNo(3)}).status()));
  int questions = 0;
  for (; !asks_.empty() && questions < 10; ++questions) Give('x', vdl);
  EXPECT_TRUE(commit_.ok()) << commit_.status() << " after " << questions << " questions";
}

TEST_F(PagedVolumeTest, AHandleForOneLsnCachesThatVersionAndServesNoOther) {
  const Lsn at = Commit({PageNo(0)}).value();
  const Lsn later = Commit({PageNo(0)}).value();
  RunFor(Duration::Seconds(1));
  VolumeCoreOptions options;
  options.named = cluster_.named;
  options.only_at = at;
  auto other = std::exchange(volume_, std::make_unique<PagedVolume>(options, 1 << 20));
  Step(OpenVolume{backtrack::OpenMode::kSnapshot});
  for (const auto& node : cluster_.roster) Step(quorum::NodeUp{node.node, node.incarnation});
  RunFor(Duration::Seconds(1));
  Read(PageNo(0), at);
  ASSERT_EQ(asks_.size(), 1u);
  EXPECT_EQ(asks_.front().question.read_point, at);
  Give('o', at);

  volume_.swap(other);
  const Lsn newest = Commit({PageNo(0)}).value();
  RunFor(Duration::Seconds(1));
  volume_.swap(other);
  Step(AskAgain{});
  RunFor(Duration::Seconds(1));
  ASSERT_EQ(volume_->core().vdl(), newest);
  Read(PageNo(0), at);
  Read(PageNo(0), later);
  EXPECT_TRUE(asks_.empty());
  ASSERT_EQ(reads_.size(), 3u);
  EXPECT_EQ(reads_[1].value().page[0], 'o');
  EXPECT_TRUE(absl::IsInvalidArgument(reads_[2].status()));
}

}  // namespace
}  // namespace hexad::compute
