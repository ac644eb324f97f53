// How a workload went over time: its commits, their latency, its errors and its outages.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "compute/core/histogram.h"
#include "quorum/base/instant.h"

namespace hexad::workload {

inline Duration FromSeconds(double seconds) {
  return Duration::Micros(static_cast<int64_t>(seconds * 1e6));
}

// Times are seconds since the timeline was made. Thread-safe.
class Timeline {
 public:
  struct Sample {
    double from_s = 0;
    double to_s = 0;
    uint64_t commits = 0;
    uint64_t p50_us = 0;  // 0 without commits
    uint64_t p99_us = 0;

    double per_second() const { return static_cast<double>(commits) / (to_s - from_s); }
  };
  // From one commit to the next, or to the end.
  struct Outage {
    double from_s = 0;
    double to_s = 0;
    std::string error = {};  // the first one in that time, if there was any
  };
  struct Options {
    double expected_s = 0;  // samples are 0.25 s long, or longer if there would be over 20,000
    double outage_s = 1;    // the shortest time without a commit that is an outage
    std::function<double()> clock = SteadySeconds;
  };

  explicit Timeline(Options options);

  double Now() const { return options_.clock() - start_s_; }
  void AddCommit(uint64_t latency_us);
  // The commits of the last `seconds`, from a workload that reports about four times a second.
  void AddCommits(const compute::Histogram& latencies_us, double seconds);
  void AddError(const std::string& error);
  // While the workload is stopped on purpose, there are no samples and no outage.
  void Stop();
  void Continue();

  uint64_t commits() const;
  uint64_t errors() const;
  std::string last_error() const;
  compute::Histogram latencies() const;
  // These two include the present only after Stop.
  std::vector<Sample> samples() const;
  std::vector<Outage> outages() const;

 private:
  static double SteadySeconds();
  void EndSamples(double now_s) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void EndSample(double at_s) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void EndGap(double now_s) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const Options options_;
  const double start_s_;
  const double period_s_;
  mutable absl::Mutex mutex_;
  bool is_stopped_ ABSL_GUARDED_BY(mutex_) = false;
  compute::Histogram all_us_ ABSL_GUARDED_BY(mutex_);
  compute::Histogram sample_us_ ABSL_GUARDED_BY(mutex_);
  double sample_from_s_ ABSL_GUARDED_BY(mutex_) = 0;
  Outage gap_ ABSL_GUARDED_BY(mutex_);  // since the last commit
  uint64_t errors_ ABSL_GUARDED_BY(mutex_) = 0;
  std::string last_error_ ABSL_GUARDED_BY(mutex_);
  std::vector<Sample> samples_ ABSL_GUARDED_BY(mutex_);
  std::vector<Outage> outages_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace hexad::workload
