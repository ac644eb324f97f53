// When a miss also fetches the pages around it. A page in a run costs a fraction of a single one, so
// a busy database fills its cache file far sooner that way. One that wakes for a query or two must
// not: the warm-up needs `warm_up_after` misses in all, and `warm_up_rate` in a second. Misses of
// consecutive pages count once: they come from one large read, or from a scan that is read ahead.
// A run has `warm_up_pages`, and at most `warm_up_runs` are in flight.
//
// Deterministic. Not thread-safe.
#pragma once

#include <algorithm>
#include <cstdint>
#include <utility>

#include "compute/cache/core/cache_index.h"
#include "quorum/base/instant.h"

namespace hexad::compute {

class WarmUp {
 public:
  struct Run {
    uint64_t first = 0;
    uint64_t end = 0;  // may be beyond the volume's end
  };

  explicit WarmUp(const CacheTuning& tuning) : tuning_(tuning) {}

  // Somebody waits for this page from the nodes. Returns the pages to fetch with it, if any.
  Run Missed(PageNo page, size_t pages_in_flight, Instant now) {
    if (std::exchange(after_last_miss_, uint64_t{page.value()} + 1) == page.value()) return {};
    if (now >= window_end_) {
      in_last_window_ = now < window_end_ + kWindow ? in_window_ : 0;
      in_window_ = 0;
      window_end_ = now + kWindow;
    }
    ++misses_;
    ++in_window_;
    const uint64_t run_pages = tuning_.warm_up_pages;
    const bool is_busy = std::max(in_window_, in_last_window_) >= tuning_.warm_up_rate;
    if (!is_busy || misses_ <= tuning_.warm_up_after) return {};
    if (pages_in_flight >= tuning_.warm_up_runs * run_pages) return {};
    const uint64_t first = page.value() / run_pages * run_pages;
    return {first, first + run_pages};
  }

 private:
  static constexpr Duration kWindow = Duration::Seconds(1);

  const CacheTuning tuning_;
  uint64_t misses_ = 0;
  uint64_t after_last_miss_ = UINT64_MAX;
  Instant window_end_;
  uint64_t in_window_ = 0;
  uint64_t in_last_window_ = 0;
};

}  // namespace hexad::compute
