// A writer that is always there: `hexad bench write` as a process of its own, started again whenever
// it ends. All of them share one ack log, so that `verify` can check every commit afterwards.
#pragma once

#include <atomic>
#include <cstdint>
#include <ios>
#include <string>
#include <thread>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "bench/workload/timeline.h"
#include "launcher/launcher.h"
#include "process/stop_signal.h"

namespace hexad::chaos {

// A writer that ended, other than by Signal(SIGKILL).
struct WriterEnd {
  std::string why;
};

class SteadyLoad {
 public:
  struct Options {
    std::string ack_log;
    std::string depth = "16";    // MTRs in flight
    std::string pages = "2048";  // few, so that a check is quick
    workload::Timeline* timeline =
        nullptr;  // if set, it gets the commits, and the errors instead of TakeEnds
  };
  SteadyLoad(const launcher::Launcher& launcher, Options options);
  ~SteadyLoad();  // kills the writer
  SteadyLoad(const SteadyLoad&) = delete;
  SteadyLoad& operator=(const SteadyLoad&) = delete;

  // Signals the writer that runs now, if one does.
  void Signal(int signal);
  // Until so many more MTRs are in the ack log. False after `seconds`.
  bool AwaitMore(uint64_t mtrs, double seconds) const;
  std::vector<WriterEnd> TakeEnds();

 private:
  void Run();
  // False if this object has killed it.
  bool FollowWriter(const launcher::ProcessIdentity& writer);
  void CountAcks();
  void AddEnd(const std::string& why);

  const Options options_;
  const launcher::SpawnOptions command_;
  const std::string trace_file_;
  process::StopSignal stop_;
  std::atomic<uint64_t> acked_{0};
  std::streamoff counted_ = 0;  // of the ack log; only the thread uses it
  absl::Mutex mutex_;
  launcher::ProcessIdentity writer_ ABSL_GUARDED_BY(mutex_);
  bool is_killed_ ABSL_GUARDED_BY(mutex_) = false;
  std::vector<WriterEnd> ends_ ABSL_GUARDED_BY(mutex_);
  std::thread thread_;
};

// Runs volume recovery on volume bench. Call it between the end of a load and its check: only
// recovery decides which of a killed writer's last commits survive.
absl::Status RecoverBenchVolume(launcher::Launcher& launcher);

}  // namespace hexad::chaos
