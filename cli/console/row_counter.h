// Asks the probe again and again while a page is open: on a thread of its own, so that a slow query
// keeps nothing back.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <optional>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "cli/console/event_hub.h"
#include "cli/console/prober.h"

namespace hexad::console {

class RowCounter {
 public:
  RowCounter(const Prober& prober, EventHub& hub) : prober_(prober), hub_(hub) {}

  // The pause after a query that took `took`. A slow query gets a fiftieth of a core in the end, but
  // a pause is at most twice the last one, so that one slow answer delays the next count little.
  static std::chrono::milliseconds RestAfter(std::chrono::milliseconds took,
                                             std::chrono::milliseconds last_rest);

  // Until the hub is closed.
  void Run();

  // What is durable now.
  void SetNewest(uint64_t lsn) { newest_ = lsn; }
  // Nothing: not known, or the last query failed.
  std::optional<int64_t> rows() const;

 private:
  const Prober& prober_;
  EventHub& hub_;
  std::atomic<uint64_t> newest_ = 0;
  mutable absl::Mutex mutex_;
  std::optional<int64_t> rows_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace hexad::console
