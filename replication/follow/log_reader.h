// The blocking side of a Follower. A subclass connects it to the nodes and to a timer: a process's
// (grpc/grpc_site.h), or the simulator's.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "compute/follow/core/follower.h"
#include "compute/io/blocking_port.h"

namespace hexad::follow {

// Thread-safe, but for one consumer.
class LogReader {
 public:
  struct State {
    std::optional<Instant> caught_up_at;  // Follower::CaughtUpAt
    std::string waiting_for;
    size_t buffered_bytes = 0;
    bool is_at_end = false;
  };

  virtual ~LogReader() = default;

  // Nothing if there is no event by the deadline.
  std::optional<Event> Next(Instant deadline);
  State state() const;

 protected:
  LogReader(compute::BlockingPort& port, Follower core) : port_(port), core_(std::move(core)) {}

  void Step(const FollowerInput& input);
  // Sends the requests in order, and has Step(FollowerTick) called at `deadline` or earlier. It must
  // not call Step itself.
  virtual void Carry(Follower::Effects sends, Instant deadline) = 0;
  // Called after Carry, without the lock.
  virtual void Flush() {}

 private:
  compute::BlockingPort& port_;
  mutable absl::Mutex mutex_;
  Follower core_ ABSL_GUARDED_BY(mutex_);
  std::shared_ptr<compute::Event> arrived_ ABSL_GUARDED_BY(mutex_);  // while the consumer waits
};

}  // namespace hexad::follow
