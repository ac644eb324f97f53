// Holds the answer to a sync back while many threads wait for a processor. Each sync costs six nodes a
// message and a flush; a server that shares syncs among its commits gathers a larger group meanwhile.
// The pause follows the sync, so that the threads which it releases can run as soon as the processors
// have room. For servers that have no such pause of their own (docs/guides/databases.md).
#pragma once

#include <sys/types.h>

#include <atomic>
#include <functional>
#include <utility>

#include "absl/status/statusor.h"
#include "quorum/base/instant.h"

namespace hexad::compute::files {

// Thread-safe. It must outlive the syncs that it starts.
class SyncPause {
 public:
  struct Machine {
    int processors = 1;
    std::function<int()> runnable;  // threads that run or could; 0: not known
    std::function<Instant()> now;
    std::function<void(Instant, std::function<void()>)> at;  // runs a task then
  };
  // Fails if the process may open no more files.
  static absl::StatusOr<Machine> ThisMachine();

  static constexpr Duration kLongest = Duration::Millis(10);

  explicit SyncPause(Machine machine) : machine_(std::move(machine)) {}

  using Synced = std::function<void(int error)>;
  using Sync = std::function<void(Synced)>;
  // Starts `sync` and passes its outcome to `answer`; never blocks. There is no pause for a thread that
  // syncs alone, beside another sync's pause, or for thread 0, the mount itself.
  void Run(pid_t thread, const Sync& sync, Synced answer);

 private:
  bool IsCrowded() const;
  void Hold(Instant until, int error, const Synced& answer);

  std::atomic<pid_t> last_thread_ = 0;
  std::atomic<bool> is_pausing_ = false;
  const Machine machine_;  // last: its tasks end before the members that they use
};

}  // namespace hexad::compute::files
