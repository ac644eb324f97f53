// The Prometheus metrics of a candidate (docs/reference.md).
#pragma once

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "control/servers/candidates.h"

namespace hexad::launcher {

class CandidateMetrics {
 public:
  // An empty address serves nothing.
  static absl::StatusOr<std::unique_ptr<CandidateMetrics>> Start(const std::string& address,
                                                                 const std::string& volume);
  ~CandidateMetrics();

  // The gauges are absent until the first call.
  void Set(control::CandidatePhase phase, bool wanted);
  void CountFailure();

 private:
  struct Series;
  explicit CandidateMetrics(std::unique_ptr<Series> series);

  const std::unique_ptr<Series> series_;
};

}  // namespace hexad::launcher
