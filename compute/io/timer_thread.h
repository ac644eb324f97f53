// The process's one timer: runs short tasks at or after their time, on its own thread. That sleeps on
// a timerfd, so an earlier task is set without waking it: a commit often sets one.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <thread>

#include "absl/status/statusor.h"
#include "quorum/base/instant.h"

namespace hexad::compute {

// Thread-safe. Tasks that are still pending when it is destroyed never run.
class TimerThread {
 public:
  // Fails if the process may open no more files.
  static absl::StatusOr<std::shared_ptr<TimerThread>> Start();
  // May be called on the timer's own thread, by the last task that held it.
  ~TimerThread();
  TimerThread(const TimerThread&) = delete;
  TimerThread& operator=(const TimerThread&) = delete;

  // `task` must be short, must not block, and must hold weakly what it may outlive.
  void At(Instant when, std::function<void()> task);
  size_t pending() const;

 private:
  class State;
  explicit TimerThread(int timer);

  std::shared_ptr<State> state_;
  std::thread thread_;
};

}  // namespace hexad::compute
