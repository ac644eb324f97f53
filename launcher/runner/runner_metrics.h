// A runner's Prometheus metrics (docs/reference/json-metrics.md).
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "control/jobs/job.h"

namespace hexad::metrics {
class MetricsServer;
}

namespace hexad::launcher {

class RunnerMetrics {
 public:
  RunnerMetrics();
  ~RunnerMetrics();

  // `address`: HOST:PORT.
  absl::Status Serve(const std::string& address);
  // Every registered job, with a report if this runner has it. Thread-safe.
  using Jobs = std::map<control::JobId, std::optional<control::JobReport>>;
  void Set(Jobs jobs);

 private:
  absl::Mutex mutex_;
  Jobs jobs_ ABSL_GUARDED_BY(mutex_);
  std::unique_ptr<metrics::MetricsServer> server_;
};

}  // namespace hexad::launcher
