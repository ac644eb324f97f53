// What histories see of a log: of one boxcar, and of all that a segment keeps. Pure.
#pragma once

#include <optional>
#include <vector>

#include "quorum/log/boxcar.h"
#include "quorum/log/pg_path.h"
#include "quorum/sets/trackers.h"
#include "storage-node/log/store_batch.h"

namespace hexad::storage_node {

// The part of a boxcar that a history sees, as a run of its PG chain.
struct VisibleRun {
  Lsn pg_prev;
  Lsn first;
  Lsn last;
};
std::optional<VisibleRun> VisibleIn(const quorum::Boxcar& boxcar, const quorum::Path& path);

// The run's part above `scl`, which may lie inside the boxcar: a fork that was planned there and
// came to nothing leaves a chain that ends in the middle of one. Nothing if no part is above, or if
// `scl` lies between its records and so contradicts it.
std::optional<VisibleRun> PartAbove(const quorum::Boxcar& boxcar, VisibleRun run, Lsn scl);

// Tells a chain of the records that a history sees in a boxcar.
void AddVisible(const quorum::Boxcar& boxcar, const quorum::Path& path, quorum::SclTracker& chain);

// A history's last record at or below `up_to`, if everything that it sees there is in the page
// store, and `up_to` is a record of a kept history.
Lsn StoredTail(const quorum::Path& path, Lsn up_to);

// The path's intervals at or below `up_to`, newest first.
std::vector<LsnRange> RangesUpTo(const quorum::Path& path, Lsn up_to);
// Unites them with what other histories of the same log see, newest first; one may tell several
// intervals of another one as one.
void AddRanges(const std::vector<LsnRange>& ranges, std::vector<LsnRange>& all);

// The steps of a path that hold falling LSNs, in one walk along the path.
class StepsBackwards {
 public:
  explicit StepsBackwards(const quorum::Path& path)
      : step_(&path.newest()), before_(path.closed().last()) {}
  // The only step that may hold `lsn`, nullptr if there is none. REQUIRES: not above the last one.
  const quorum::PathStep* Below(Lsn lsn) {
    while (step_ != nullptr && lsn < step_->first_lsn) {
      step_ = before_ == nullptr ? nullptr : &before_->value.step;
      if (before_ != nullptr) before_ = before_->before.get();
    }
    return step_;
  }

 private:
  const quorum::PathStep* step_;
  const quorum::Path::Closed::Item* before_;
};

}  // namespace hexad::storage_node
