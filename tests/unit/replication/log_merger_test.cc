#include "compute/follow/core/log_merger.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/replication/made_log.h"

namespace hexad::follow {
namespace {

using ::testing::ElementsAre;

constexpr EpochId kFirstEpoch{1, 1};
constexpr EpochId kSecondEpoch{2, 2};
constexpr size_t kAnyBytes = 1 << 20;

quorum::Path FirstHistory() {
  return quorum::Path::Root(kMadeTimeline).Fork(kMadeTimeline, kFirstEpoch, Lsn(), Lsn(1));
}

TEST(LogMerger, DeliversOnlyWholeCommitsAtOrBelowTheVdl) {
  LogMerger merger(FirstHistory(), At(0));
  merger.Add(MadeBoxcar(kFirstEpoch, {{1, 0}, {2, 1, false}, {4, 3}, {5, 4}}));
  EXPECT_THAT(LsnsOf(merger.Take(Lsn(5), kAnyBytes).value()), ElementsAre(1));
  EXPECT_EQ(merger.merged_to(), Lsn(2));
  EXPECT_EQ(merger.first_pending(), Lsn(4)) << "3 is in another PG";
  EXPECT_FALSE(merger.Take(Lsn(5), kAnyBytes).has_value());

  merger.Add(MadeBoxcar(kFirstEpoch, {{3, 2, false}}));
  const Commits commits = merger.Take(Lsn(4), kAnyBytes).value();
  EXPECT_THAT(LsnsOf(commits), ElementsAre(2, 3, 4));
  EXPECT_EQ(commits.after, At(1));
  EXPECT_EQ(commits.last, At(4));
  EXPECT_EQ(commits.earliest, TimeOf(4));
}

TEST(LogMerger, TakesABoxcarTwiceAndOneThatSpansThePosition) {
  LogMerger merger(FirstHistory(), At(1));
  const quorum::Boxcar boxcar = MadeBoxcar(kFirstEpoch, {{1, 0}, {2, 1}, {3, 2}});
  merger.Add(boxcar);
  EXPECT_THAT(LsnsOf(merger.Take(Lsn(2), kAnyBytes).value()), ElementsAre(2));
  merger.Add(boxcar);
  EXPECT_THAT(LsnsOf(merger.Take(Lsn(3), kAnyBytes).value()), ElementsAre(3));
  EXPECT_EQ(merger.pending_bytes(), 0u);
}

TEST(LogMerger, LeavesOutAnnulledRecordsAlthoughTheirLinksFit) {
  LogMerger merger(FirstHistory().Fork(kMadeTimeline, kSecondEpoch, Lsn(2), Lsn(100)), At(0));
  merger.Add(MadeBoxcar(kFirstEpoch, {{1, 0}, {2, 1}, {3, 2}}));
  merger.Add(MadeBoxcar(kSecondEpoch, {{100, 2}}));
  EXPECT_THAT(LsnsOf(merger.Take(Lsn(100), kAnyBytes).value()), ElementsAre(1, 2, 100));
}

// The step of epoch 2 stands for epoch 1 too, and no longer says that 3 was annulled.
TEST(LogMerger, TakesNoRecordOfAFoldedEpoch) {
  LogMerger merger(
      quorum::Path::Root(kMadeTimeline).Fork(kMadeTimeline, kSecondEpoch, Lsn(), Lsn(1)), At(2));
  merger.Add(MadeBoxcar(kFirstEpoch, {{3, 2}}));
  merger.Add(MadeBoxcar(kSecondEpoch, {{100, 2}}));
  EXPECT_THAT(LsnsOf(merger.Take(Lsn(100), kAnyBytes).value()), ElementsAre(100));
}

}  // namespace
}  // namespace hexad::follow
