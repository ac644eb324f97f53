// Runs callbacks in the order in which they were pushed, one at a time, outside any lock: whoever
// drains runs what is there, and a second drainer leaves it to the first.
#pragma once

#include <functional>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"

namespace hexad::compute {

// Thread-safe. A callback may push and drain again: what it pushes runs after it returns.
class CallbackLane {
 public:
  void Push(std::function<void()> callback);
  void Drain();

 private:
  absl::Mutex mutex_;
  std::vector<std::function<void()>> callbacks_ ABSL_GUARDED_BY(mutex_);
  bool draining_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace hexad::compute
