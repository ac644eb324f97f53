// The Prometheus metrics of a candidate (docs/reference/json-metrics.md).
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "compute/endpoint/core/router.h"
#include "control/servers/candidates.h"

namespace hexad::launcher {

class CandidateMetrics {
 public:
  // An empty address serves nothing.
  static absl::StatusOr<std::unique_ptr<CandidateMetrics>> Start(const std::string& address,
                                                                 const std::string& volume);
  ~CandidateMetrics();

  // The gauges are absent until the first call.
  void Set(control::CandidatePhase phase, bool is_fit, const control::ServerSpec& spec,
           const control::CandidateEndpoint& report, std::optional<endpoint::EndpointState> state);
  void CountFailure();

 private:
  struct Series;
  explicit CandidateMetrics(std::unique_ptr<Series> series);

  absl::Mutex mutex_;
  std::optional<endpoint::EndpointState> endpoint_ ABSL_GUARDED_BY(mutex_);
  const std::unique_ptr<Series> series_;
};

}  // namespace hexad::launcher
