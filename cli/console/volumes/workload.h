// A light write workload that a page can start, so that there are commits to watch.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "process/stop_signal.h"

namespace hexad::console {

// Thread-safe.
class Workload {
 public:
  using Clock = std::chrono::steady_clock;
  // Commits one transaction. After an error its connection is unusable.
  using Client = std::function<absl::Status()>;
  using Connect = std::function<absl::StatusOr<std::vector<Client>>()>;

  struct Options {
    std::chrono::milliseconds pause{20};  // of a client, after each commit
    std::chrono::milliseconds retry_delay{1'000};
    std::chrono::milliseconds limit = std::chrono::minutes(10);  // in case it is forgotten
    std::function<Clock::time_point()> now = Clock::now;
  };

  Workload(Connect connect, Options options);

  // Runs `clients` until Stop or the time limit. After an error it reconnects all of them, so it
  // outlasts an outage.
  void Run(std::vector<Client> clients);
  // Does not wait: each client may still finish one commit.
  void Stop();

  bool IsRunning() const;
  // {commits, errors, error, left_s}. `error` is null once a later commit has succeeded.
  nlohmann::ordered_json Progress() const;

 private:
  void RunClient(const Client& client);
  void Record(const absl::Status& outcome);
  // Returns whether the workload still runs afterwards.
  bool Wait(std::chrono::milliseconds delay) const;
  bool IsConnected() const;

  const Connect connect_;
  const Options options_;
  const Clock::time_point end_;
  process::StopSignal stop_;
  mutable absl::Mutex mutex_;
  bool connected_ ABSL_GUARDED_BY(mutex_) = true;  // no current client has failed
  uint64_t commits_ ABSL_GUARDED_BY(mutex_) = 0;
  uint64_t errors_ ABSL_GUARDED_BY(mutex_) = 0;
  std::string error_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace hexad::console
