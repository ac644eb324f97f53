// The reads of the cache file that are in flight. Nobody waits long for a hung disk: a late read
// counts as a miss, and the file is bypassed until that read returns.
//
// Deterministic. Not thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "compute/cache/core/cache_index.h"
#include "quorum/base/check.h"
#include "quorum/base/instant.h"

namespace hexad::compute {

struct CacheRead {
  uint64_t id = 0;
  PageNo page;
  CacheSlot slot;
  // If there are any, the read only brings these entries into the kernel's cache, and returns none.
  std::vector<CacheSlot> to_load = {};
};

// A page that bypasses the memory cache, and goes into a buffer at `offset`.
struct CacheTarget {
  PageNo page;
  CacheSlot slot;
  size_t offset = 0;
};

// At most one for each CacheRead.
struct CacheReadResult {
  uint64_t id = 0;
  std::optional<CacheEntry> entry = {};  // nothing: it is gone, damaged or unreadable
};

class CacheReads {
 public:
  static constexpr Duration kTimeout = Duration::Millis(250);

  // Returns an id that no read from the nodes has.
  uint64_t Start(Instant now) {
    INVARIANT(!is_stalled());
    deadlines_.emplace(++last_id_, now + kTimeout);
    return last_id_;
  }
  void End(uint64_t id) {
    if (deadlines_.erase(id) > 0) return;
    INVARIANT(late_ > 0);
    --late_;
  }
  // Returns each late read once.
  std::optional<uint64_t> TakeLate(Instant now) {
    if (NextDeadline() > now) return std::nullopt;
    ++late_;
    return deadlines_.extract(deadlines_.begin()).key();
  }

  Instant NextDeadline() const {
    return deadlines_.empty() ? Instant::Never() : deadlines_.begin()->second;
  }
  bool IsPending(uint64_t id) const { return deadlines_.contains(id); }
  bool is_stalled() const { return late_ > 0; }

 private:
  uint64_t last_id_ = uint64_t{1} << 63;
  std::map<uint64_t, Instant> deadlines_;  // by id, and so in rising order
  uint64_t late_ = 0;                      // in flight, and no longer in `deadlines_`
};

}  // namespace hexad::compute
