// What a backtrack took away is told from what is there, and from what was lost.
#include "cli/verify/undone.h"

#include <gtest/gtest.h>

namespace hexad::cli {
namespace {

using quorum::PgPath;

const TimelineId kTimeline{7};

EpochId Epoch(uint32_t number) { return {number, number}; }

PgPath Recovered(const PgPath& from, uint32_t epoch, uint64_t fork, uint64_t first) {
  return from.Fork(Epoch(epoch), Lsn(fork), Lsn(first), Lsn(fork));
}

PgPath WentBack(const PgPath& from, const PgPath& to, uint32_t epoch, uint64_t fork, uint64_t first,
                uint64_t end) {
  const auto path =
      from.TryBacktrack(to, Epoch(epoch), {Lsn(fork), Lsn(fork)}, Lsn(first), {Lsn(end), Lsn(end)});
  EXPECT_TRUE(path.ok()) << path.status();
  return path.value_or(from);
}

// The example of docs/internals/forks.md: a crash at 900, a backtrack to 700 from 2400.
class Undone : public testing::Test {
 protected:
  const PgPath first_ = PgPath::Root(kTimeline);
  const PgPath recovered_ = Recovered(first_, 2, 900, 1901);
  const PgPath back_ = WentBack(recovered_, recovered_, 3, 700, 3401, 2400);
};

TEST_F(Undone, IsWhatLiesOnABranch) {
  EXPECT_FALSE(IsUndone(back_, Lsn(700)));
  EXPECT_TRUE(IsUndone(back_, Lsn(701)));
  EXPECT_TRUE(IsUndone(back_, Lsn(2400)));
  EXPECT_FALSE(IsUndone(back_, Lsn(3401)));
}

TEST_F(Undone, IsStillKnownWhenTheBranchIsForgotten) {
  PgPath forgetful = back_;
  forgetful.branches = {};
  EXPECT_TRUE(IsUndone(forgetful, Lsn(701)));
  EXPECT_TRUE(IsUndone(forgetful, Lsn(2400)));
}

TEST_F(Undone, IsStillKnownIfTheBacktracksEpochWroteNothing) {
  PgPath reopened = Recovered(back_, 4, 700, 4401);
  reopened.branches = {};
  EXPECT_TRUE(IsUndone(reopened, Lsn(2400)));
}

TEST_F(Undone, IsNotTheSameLsnOfAnotherWriter) {
  EXPECT_TRUE(IsUndone(back_, Lsn(2400), Epoch(2).claimant));
  EXPECT_FALSE(IsUndone(back_, Lsn(2400), 99));
}

TEST_F(Undone, IsNotWhatWasLostBeforeTheBacktrack) {
  EXPECT_FALSE(IsUndone(back_, Lsn(901), 0, /*retained_from=*/Lsn(1)));
  EXPECT_FALSE(IsUndone(back_, Lsn(2401), 0, /*retained_from=*/Lsn(1)));
}

TEST_F(Undone, IsNotWhatACloneLostInTheGapOfItsParentsBacktrack) {
  const PgPath root = back_.TryClone(TimelineId(8), {Lsn(700), Lsn(700)}).value();
  const PgPath clone = Recovered(Recovered(root, 1, 700, 701), 2, 800, 1801);
  EXPECT_FALSE(IsUndone(clone, Lsn(801)));
}

TEST_F(Undone, IsNotWhatACrashTookAway) {
  EXPECT_FALSE(IsUndone(recovered_, Lsn(901))) << "if that was acknowledged it is lost";
  EXPECT_FALSE(IsUndone(recovered_, Lsn(900)));
}

}  // namespace
}  // namespace hexad::cli
