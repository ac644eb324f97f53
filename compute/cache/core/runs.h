// The bookkeeping of runs in flight (compute/core/reads/page_runs.h).
//
// Deterministic. Not thread-safe.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "compute/cache/core/cache_reads.h"
#include "quorum/base/check.h"
#include "quorum/base/instant.h"
#include "quorum/base/marks.h"
#include "quorum/base/types.h"

namespace hexad::compute {

// A read of a run has an id that no other read in flight has, and that names its page.
class RunIds {
 public:
  uint64_t NextRun() { return ++runs_ % (kFirstRead >> 32); }
  static uint64_t ReadOf(uint64_t run, PageNo page) {
    return kFirstRead | run << 32 | page.value();
  }
  // Nothing if that read belongs to no run.
  static std::optional<PageNo> PageOf(uint64_t read) {
    if (read / kFirstRead != 1) return std::nullopt;
    return PageNo(static_cast<uint32_t>(read));
  }

 private:
  static constexpr uint64_t kFirstRead = uint64_t{1} << 62;

  uint64_t runs_ = 0;
};

// The readers that wait for pages of runs, or for the cache file's disk.
class RunWaits {
 public:
  using Done = std::function<void()>;
  static constexpr Duration kTimeout = Duration::Millis(100);

  // `load` is a read of CacheReads, or 0.
  void Add(std::vector<PageNo> pages, uint64_t load, Instant now, Done done) {
    INVARIANT(waits_.empty() || waits_.back().deadline <= now + kTimeout);
    waits_.push_back({std::move(pages), load, now + kTimeout, std::move(done)});
  }
  // Moves the waits that are over or late to `ended`.
  void End(absl::FunctionRef<bool(PageNo)> is_in_flight, const CacheReads& reads, Instant now,
           std::vector<Done>& ended) {
    for (auto wait = waits_.begin(); wait != waits_.end();) {
      while (!wait->pages.empty() && !is_in_flight(wait->pages.back())) wait->pages.pop_back();
      const bool is_over = wait->pages.empty() && !reads.IsPending(wait->load);
      if (!is_over && now < wait->deadline) {
        ++wait;
        continue;
      }
      if (is_over && wait->load == 0) SOMETIMES(direct_read_waits_for_a_run);
      if (is_over && wait->load != 0) SOMETIMES(direct_read_waits_for_the_disk);
      ended.push_back(std::move(wait->done));
      wait = waits_.erase(wait);
    }
  }
  Instant NextDeadline() const { return waits_.empty() ? Instant::Never() : waits_[0].deadline; }

 private:
  struct Wait {
    std::vector<PageNo> pages;
    uint64_t load = 0;
    Instant deadline;
    Done done;
  };

  std::vector<Wait> waits_;  // by deadline; one for each request of the reader
};

}  // namespace hexad::compute
