// The processes that recently announced themselves to this node (proto/caller.h). Thread-safe.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "proto/caller.h"

namespace hexad::storage_node {

class CallerList {
 public:
  using Clock = std::chrono::steady_clock;
  static constexpr size_t kMaxCallers = 1'024;
  static constexpr std::chrono::seconds kKeepIdle{10};
  // The last mount of a volume may only be paused or cut off, and still hold unsynced writes.
  static constexpr std::chrono::hours kKeepLastMount{24};

  // Ignores malformed metadata. `stream` is the Log stream that the call opens, if any.
  void OnCall(const std::string& metadata, std::optional<uint64_t> stream, Clock::time_point now);
  void OnStreamClosed(uint64_t stream, Clock::time_point now);
  std::vector<proto::Caller> List(Clock::time_point now);

 private:
  struct Entry {
    proto::Caller caller;
    Clock::time_point seen;
    int streams = 0;
  };
  void Expire(Clock::time_point now) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  absl::Mutex mutex_;
  std::map<uint64_t, Entry> entries_ ABSL_GUARDED_BY(mutex_);     // by caller id
  std::map<uint64_t, uint64_t> streams_ ABSL_GUARDED_BY(mutex_);  // caller ids, by stream
};

}  // namespace hexad::storage_node
