// Where a follower continues after a backtrack.
#include "compute/follow/core/route.h"

#include <gtest/gtest.h>

#include <optional>

namespace hexad::follow {
namespace {

using quorum::PgPath;

constexpr TimelineId kParent{7};
constexpr TimelineId kClone{8};

// Epoch 1 writes from `first` to `end`. Epoch 2 goes back to `fork`, and starts at `next`.
PgPath Backtracked(const PgPath& root, uint64_t first, uint64_t end, uint64_t fork, uint64_t next) {
  const PgPath written = root.Fork({1, 1}, Lsn(first - 1), Lsn(first), Lsn());
  return written.TryBacktrack(written, {2, 2}, {Lsn(fork), Lsn()}, Lsn(next), {Lsn(end), Lsn()})
      .value();
}

std::optional<LogPosition> ContinuationOnHead(const PgPath& history, uint64_t lsn) {
  backtrack::OpenedReadOnly snapshot;
  snapshot.histories = {history};
  return ContinuationOn(History{&snapshot}, {history.path.timeline(), Lsn(lsn), {}, Lsn(lsn)});
}

TEST(FollowerRoute, ABacktrackContinuesJustBelowItsEpoch) {
  const PgPath history = Backtracked(PgPath::Root(kParent), 1, 900, 700, 1901);
  EXPECT_EQ(ContinuationOnHead(history, 600), (LogPosition{kParent, Lsn(600), {}, Lsn(600)}));
  EXPECT_EQ(ContinuationOnHead(history, 900), (LogPosition{kParent, Lsn(700), {}, Lsn(1900)}));
}

TEST(FollowerRoute, ACloneIgnoresTheEmptyEpochOfItsParentsBacktrack) {
  const PgPath parent = Backtracked(PgPath::Root(kParent), 1, 900, 700, 1901);
  const PgPath root = parent.TryClone(kClone, {Lsn(700), Lsn()}).value();
  const PgPath clone = Backtracked(root, 701, 750, 720, 1751);
  EXPECT_EQ(ContinuationOnHead(clone, 750), (LogPosition{kClone, Lsn(720), {}, Lsn(1750)}));
}

}  // namespace
}  // namespace hexad::follow
