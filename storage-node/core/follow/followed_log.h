// Keeps a timeline's log for followers (docs/internals/replication.md). Coalesced log is normally dropped at
// once. While a follower has asked for it, it stays down to the GC floor.
//
// The request is not stored and it expires, so a dead follower never fills a disk.
#pragma once

#include <algorithm>
#include <iterator>
#include <optional>
#include <set>

#include "quorum/base/instant.h"
#include "quorum/base/types.h"

namespace hexad::storage_node {

class FollowedLog {
 public:
  static constexpr Duration kKeptFor = Duration::Seconds(3600);

  void Renew(Instant now) { until_ = now + kKeptFor; }
  void Expire(Instant now, bool disk_low) {
    if (disk_low || now >= until_.value_or(Instant::Never())) until_.reset();
  }
  bool is_kept() const { return until_.has_value(); }

  // A boxcar can span the floor, but not the end of a coalescing. So the log is dropped in those
  // steps.
  void OnCoalesced(Lsn up_to, Lsn floor) {
    ends_.erase(ends_.begin(), ends_.lower_bound(EndAtOrBelow(floor)));
    ends_.insert(up_to);
  }
  Lsn DroppableUpTo(Lsn coalesced, Lsn floor) const {
    return coalesced <= floor ? coalesced : EndAtOrBelow(floor);
  }

 private:
  Lsn EndAtOrBelow(Lsn lsn) const {
    const auto above = ends_.upper_bound(lsn);
    return above == ends_.begin() ? Lsn::None() : *std::prev(above);
  }

  std::optional<Instant> until_;
  std::set<Lsn> ends_;
};

}  // namespace hexad::storage_node
