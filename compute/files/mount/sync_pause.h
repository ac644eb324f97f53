// Lets a sync wait while many threads wait for a processor. Each sync costs six nodes a message and a
// flush; a server that shares syncs among its commits gathers a larger group meanwhile, and no
// processor is idle for it. For servers that have no such pause of their own (docs/engines.md).
#pragma once

#include <sys/types.h>

#include <atomic>
#include <functional>
#include <utility>

#include "quorum/base/instant.h"

namespace hexad::compute::files {

// Thread-safe.
class SyncPause {
 public:
  struct Machine {
    int processors = 1;
    std::function<int()> runnable;  // threads that run or could; 0: not known
    std::function<Instant()> now;
    std::function<void(Duration)> sleep;
  };
  static Machine ThisMachine();

  static constexpr Duration kLongest = Duration::Millis(10);

  explicit SyncPause(Machine machine) : machine_(std::move(machine)) {}

  // Blocks. A thread that syncs alone has nobody to wait for, and only one sync waits at a time.
  void Before(pid_t thread);

 private:
  const Machine machine_;
  std::atomic<pid_t> last_thread_ = 0;
  std::atomic<bool> is_pausing_ = false;
};

}  // namespace hexad::compute::files
