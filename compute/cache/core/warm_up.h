// When a miss also fetches the pages around it. A page in a run costs a fraction of a single one, so
// a busy database fills its cache file far sooner that way. One that wakes for a query or two must
// not: the warm-up needs `warm_up_after` misses in all, and `warm_up_rate` in a second.
//
// Deterministic. Not thread-safe.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

#include "compute/cache/core/cache_index.h"
#include "quorum/base/instant.h"

namespace hexad::compute {

class WarmUp {
 public:
  struct Run {
    uint64_t first = 0;
    uint64_t end = 0;     // may be beyond the volume's end
    uint64_t serial = 0;  // differs from that of any other run in flight

    // An id that no other read in flight has, and that names the page.
    uint64_t ReadOf(PageNo page) const { return kFirstRead | serial << 32 | page.value(); }
  };

  // Nothing if that read belongs to no run.
  static std::optional<PageNo> PageOf(uint64_t read) {
    if (read / kFirstRead != 1) return std::nullopt;
    return PageNo(static_cast<uint32_t>(read));
  }

  explicit WarmUp(const CacheTuning& tuning) : tuning_(tuning) {}

  // Somebody waits for this page from the nodes. Returns the pages to fetch with it, if any.
  Run Missed(PageNo page, size_t pages_in_flight, Instant now) {
    if (now >= window_end_) {
      in_last_window_ = now < window_end_ + kWindow ? in_window_ : 0;
      in_window_ = 0;
      window_end_ = now + kWindow;
    }
    ++misses_;
    ++in_window_;
    const uint64_t run_pages = tuning_.run_pages;
    const bool is_busy = std::max(in_window_, in_last_window_) >= tuning_.warm_up_rate;
    if (!is_busy || misses_ <= tuning_.warm_up_after) return {};
    if (pages_in_flight >= kRunsInFlight * run_pages) return {};
    const uint64_t first = page.value() / run_pages * run_pages;
    return {first, first + run_pages, misses_ % (kFirstRead >> 32)};
  }

 private:
  static constexpr uint64_t kFirstRead = uint64_t{1} << 62;
  static constexpr Duration kWindow = Duration::Seconds(1);
  static constexpr uint64_t kRunsInFlight = 8;

  const CacheTuning tuning_;
  uint64_t misses_ = 0;
  Instant window_end_;
  uint64_t in_window_ = 0;
  uint64_t in_last_window_ = 0;
};

}  // namespace hexad::compute
