// Holds the answer to a sync back while many threads wait for a processor. Each sync costs six nodes a
// message and a flush; a server that shares syncs among its commits gathers a larger group meanwhile.
// The pause follows the sync, so that the threads which it releases can run as soon as the processors
// have room. For servers that have no such pause of their own (docs/engines.md).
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

  using Synced = std::function<void(int error)>;
  using Sync = std::function<void(Synced)>;
  // Starts `sync` and passes its outcome to `answer`. Blocks until then, unless the thread syncs
  // alone or another caller is blocked here: those syncs get no pause. Neither does thread 0,
  // the mount itself, which must be able to give up waiting.
  void Run(pid_t thread, const Sync& sync, Synced answer);

 private:
  bool IsCrowded() const;

  const Machine machine_;
  std::atomic<pid_t> last_thread_ = 0;
  std::atomic<bool> is_pausing_ = false;
};

}  // namespace hexad::compute::files
