// Reads a server's register each second, on its own thread so that unreachable nodes delay no restart.
// Thread-safe.
#pragma once

#include <chrono>
#include <optional>
#include <thread>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "control/server_register.h"
#include "process/cond_var.h"

namespace hexad::servers {

class RegisterWatch {
 public:
  explicit RegisterWatch(control::ServerRegister source);
  ~RegisterWatch();

  control::ServerSpec latest() const;  // of generation 0 until one was read, or if it is empty
  // When the read of that value began, by MonotonicMillis.
  std::chrono::milliseconds asked_at() const;
  // Of the latest read; nothing before the first has ended.
  std::optional<absl::Status> last_read() const;
  // Starts the next read at once.
  void Refresh();
  // A quorum responded recently. Assumed for the first moments.
  bool has_storage() const;
  // While set, only a write quorum counts. Each check then costs the nodes two flushes.
  void RequireWriteQuorum(bool required);

 private:
  using Clock = std::chrono::steady_clock;

  void Run();

  control::ServerRegister source_;  // only for the thread
  mutable absl::Mutex mutex_;
  hexad::process::CondVar wake_;
  control::ServerSpec latest_ ABSL_GUARDED_BY(mutex_);
  Clock::time_point responded_ ABSL_GUARDED_BY(mutex_) = Clock::now();
  std::chrono::milliseconds asked_at_ ABSL_GUARDED_BY(mutex_){};
  bool needs_ballot_ ABSL_GUARDED_BY(mutex_) = false;
  std::optional<absl::Status> last_read_ ABSL_GUARDED_BY(mutex_);
  bool is_due_ ABSL_GUARDED_BY(mutex_) = false;
  bool stopping_ ABSL_GUARDED_BY(mutex_) = false;
  std::thread thread_;
};

}  // namespace hexad::servers
