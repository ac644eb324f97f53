// Counts the capacity that requests consume: for the metrics, the hot keys and --throttle.
#pragma once

#include <map>
#include <span>
#include <string>

#include "absl/synchronization/mutex.h"
#include "compute/dynamodb/traffic/hot_keys.h"
#include "compute/dynamodb/traffic/throttle.h"
#include "process/metrics/metrics_server.h"
#include "quorum/base/instant.h"

namespace hexad::dynamodb {

// Thread-safe.
class Traffic {
 public:
  explicit Traffic(metrics::MetricsServer& metrics);

  void NoteTimeline(const std::string& volume, TimelineId timeline);  // see HotKeys
  void Count(const std::string& volume, std::span<const Consumption> consumed, bool throttles);
  absl::Status Admit(const std::string& volume, const Consumption& wanted,
                     std::span<const Consumption> pending);
  // See Site.
  std::string DescribeHotKeys(const std::string& volume, const std::string& table, size_t limit);

 private:
  struct Series {
    prometheus::Counter* units = nullptr;
    Instant used_at;
  };
  using SeriesKey =
      std::tuple<std::string, std::string, std::string, bool>;  // volume, table, index, is_write

  void DropUnused(Instant now) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  prometheus::Family<prometheus::Counter>& family_;
  absl::Mutex mutex_;
  std::map<SeriesKey, Series> series_ ABSL_GUARDED_BY(mutex_);
  HotKeys hot_keys_ ABSL_GUARDED_BY(mutex_);
  Throttle throttle_ ABSL_GUARDED_BY(mutex_);
  Instant next_sweep_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace hexad::dynamodb
