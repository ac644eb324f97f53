// When this console ran which command: the cluster's journal tells of those of a terminal as well,
// and a page shall hear of each once. Also which clones it made. Thread-safe, and unlike
// CommandRunner it does not block while a command runs.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <limits>
#include <set>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"

namespace hexad::console {

class OwnRuns {
 public:
  // Times are Unix ms. One command runs at a time.
  void Began(std::vector<std::string> words, int64_t at_ms) {
    absl::MutexLock lock(&mutex_);
    runs_.push_back({std::move(words), at_ms});
    if (runs_.size() > kKept) runs_.pop_front();
  }
  void Ended(int64_t at_ms) {
    absl::MutexLock lock(&mutex_);
    runs_.back().end_ms = at_ms;
  }
  bool Contain(const std::vector<std::string>& words, int64_t at_ms) const {
    absl::MutexLock lock(&mutex_);
    return std::ranges::any_of(runs_, [&](const Run& run) {
      return run.words == words && run.begin_ms <= at_ms && at_ms <= run.end_ms;
    });
  }
  void Cloned(uint64_t timeline) {
    absl::MutexLock lock(&mutex_);
    clones_.insert(timeline);
  }
  bool HasCloned(uint64_t timeline) const {
    absl::MutexLock lock(&mutex_);
    return clones_.contains(timeline);
  }

 private:
  static constexpr size_t kKept = 100;
  struct Run {
    std::vector<std::string> words;
    int64_t begin_ms;
    int64_t end_ms = std::numeric_limits<int64_t>::max();
  };

  mutable absl::Mutex mutex_;
  std::deque<Run> runs_ ABSL_GUARDED_BY(mutex_);
  std::set<uint64_t> clones_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace hexad::console
