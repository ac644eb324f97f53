// When a running backup stores an object again, so that a bucket's lifecycle rule never deletes one
// that is needed (docs/internals/replication.md). Pure.
//
// Listings need not have modification times. So an object is due at fixed intervals from the time in
// its name, and one time for the whole series says how far these refreshes are done.
#pragma once

#include <algorithm>
#include <cstdint>

#include "quorum/base/check.h"
#include "quorum/base/instant.h"
#include "quorum/base/types.h"

namespace hexad::backup {

// The longest time between two passes that keeps every needed object younger than two windows. It
// leaves a quarter of a window for the pass itself.
inline Duration LongestPassInterval(Duration keep) { return Duration::Nanos(keep.nanos() / 8); }

// RefreshSchedule's `ahead_until` if the record of earlier passes is lost: any name may have been
// ahead. A new series has no record yet, and no object old enough for that to matter.
inline CommitTime AheadUntilWithoutRecord(Duration keep, CommitTime oldest_image, CommitTime now) {
  const bool is_new = now.value() - oldest_image.value() <= 2 * LongestPassInterval(keep).micros();
  return is_new ? CommitTime() : now;
}

class RefreshSchedule {
 public:
  // `done_at`: of the last complete refresh under this window; 0 if it is unknown.
  // `ahead_until`: the highest result of Ahead so far.
  RefreshSchedule(Duration keep, CommitTime done_at, CommitTime ahead_until, CommitTime now)
      : interval_us_(keep.micros() + keep.micros() / 2),
        pass_us_(LongestPassInterval(keep).micros()),
        done_at_(done_at),
        ahead_until_(ahead_until),
        now_(now) {
    INVARIANT(interval_us_ > 0);
  }

  // `named` is the time in the object's name, or 0. At that time itself the object is new, and not
  // due, unless a writer's clock was ahead, or no pass ran that could have noticed that.
  bool IsDue(CommitTime named) const {
    const int64_t done = done_at_ == CommitTime() ? 0 : IntervalsBetween(named, done_at_);
    const bool was_unseen =
        done_at_ != CommitTime() && MicrosBetween(done_at_, named) > 2 * pass_us_;
    const bool has_reached_name =
        done_at_ < named && named <= now_ && (named <= ahead_until_ || was_unseen);
    return has_reached_name || IntervalsBetween(named, now_) != done;  // the clock may go back
  }

  // `named` if it is less than an interval ahead; otherwise 0.
  CommitTime Ahead(CommitTime named) const {
    return named > now_ && IntervalsBetween(named, now_) == 0 ? named : CommitTime();
  }

  // Then this pass must be recorded even if nothing is due, or IsDue would take it for a missed one.
  bool IsRecordOld() const { return MicrosBetween(done_at_, now_) >= pass_us_; }

 private:
  static int64_t MicrosBetween(CommitTime from, CommitTime to) {
    return std::max<int64_t>(to.value(), 0) - std::max<int64_t>(from.value(), 0);
  }
  int64_t IntervalsBetween(CommitTime from, CommitTime to) const {
    return MicrosBetween(from, to) / interval_us_;
  }

  int64_t interval_us_;
  int64_t pass_us_;
  CommitTime done_at_;
  CommitTime ahead_until_;
  CommitTime now_;
};

}  // namespace hexad::backup
