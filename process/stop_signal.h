// Tells threads to stop. Unlike those of absl::Notification, its waits follow the monotonic clock.
#pragma once

#include <chrono>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "process/cond_var.h"

namespace hexad::process {

class StopSignal {
 public:
  void Raise() {
    const absl::MutexLock lock(&mutex_);
    is_raised_ = true;
    raised_.SignalAll();
  }

  bool is_raised() const {
    const absl::MutexLock lock(&mutex_);
    return is_raised_;
  }

  // Returns true as soon as it is raised, and false after `timeout`.
  bool Await(std::chrono::steady_clock::duration timeout) const {
    const CondVar::Deadline deadline = std::chrono::steady_clock::now() + timeout;
    const absl::MutexLock lock(&mutex_);
    while (!is_raised_ && raised_.WaitUntil(&mutex_, deadline)) {
    }
    return is_raised_;
  }

 private:
  mutable absl::Mutex mutex_;
  mutable CondVar raised_;
  bool is_raised_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace hexad::process
