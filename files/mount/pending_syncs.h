// The fsync calls that have no reply yet. Each gets exactly one: its outcome, or EINTR.
#pragma once

#include <sys/types.h>

#include <cerrno>
#include <cstdint>
#include <functional>
#include <map>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"

namespace hexad::compute::files {

// Thread-safe. It must outlive the callbacks that it returns.
class PendingSyncs {
 public:
  using Reply = std::function<void(int error)>;

  // Returns the callback for the sync's outcome.
  Reply Add(pid_t thread, Reply reply) {
    const absl::MutexLock lock(&mutex_);
    const uint64_t id = ++last_id_;
    pending_.emplace(id, Pending{thread, std::move(reply)});
    return [this, id](int error) { Finish(id, error); };
  }

  // Asks only about syncs that were already pending at the previous call.
  void Interrupt(const std::function<bool(pid_t)>& is_killed) {
    std::map<uint64_t, pid_t> slow;
    {
      const absl::MutexLock lock(&mutex_);
      for (const auto& [id, pending] : pending_) {
        if (id <= seen_id_) slow[id] = pending.thread;
      }
      seen_id_ = last_id_;
    }
    for (const auto& [id, thread] : slow) {
      if (is_killed(thread)) Finish(id, EINTR);
    }
  }

 private:
  struct Pending {
    pid_t thread;
    Reply reply;
  };

  void Finish(uint64_t id, int error) {
    absl::ReleasableMutexLock lock(&mutex_);
    const auto pending = pending_.extract(id);
    lock.Release();
    if (!pending.empty()) pending.mapped().reply(error);
  }

  absl::Mutex mutex_;
  std::map<uint64_t, Pending> pending_ ABSL_GUARDED_BY(mutex_);
  uint64_t last_id_ ABSL_GUARDED_BY(mutex_) = 0;
  uint64_t seen_id_ ABSL_GUARDED_BY(mutex_) = 0;
};

}  // namespace hexad::compute::files
