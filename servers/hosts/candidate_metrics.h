// The Prometheus metrics of a candidate, or of a host's clones (docs/reference/json-metrics.md).
// Thread-safe.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "process/metrics/metrics_server.h"
#include "process/wait.h"
#include "servers/core/router.h"
#include "servers/reports/candidates.h"

namespace hexad::servers {

class CandidateMetrics {
 public:
  // An empty address serves nothing.
  static absl::StatusOr<std::unique_ptr<CandidateMetrics>> Start(const std::string& address);
  explicit CandidateMetrics(std::unique_ptr<metrics::MetricsServer> server);
  ~CandidateMetrics() { server_->StopRefreshing(); }

  // A volume's gauges are absent until the first call.
  void Set(const std::string& volume, const ServerReport& own, const control::ServerSpec& spec,
           const std::optional<endpoint::EndpointState>& state = {});
  // It shows as stopped for some scrapes, because HexadServerDown goes by the last value.
  void Retire(const std::string& volume);
  metrics::MetricsServer& server() { return *server_; }
  prometheus::Counter& Failures(const std::string& volume);

 private:
  struct Volume {
    ServerReport own = {};
    bool is_wanted = false;
    std::optional<endpoint::EndpointState> endpoint = {};
    process::Millis shown_until = process::Millis::max();
  };

  metrics::MetricsServer::Families Collect();

  absl::Mutex mutex_;
  std::map<std::string, Volume> volumes_ ABSL_GUARDED_BY(mutex_);
  const std::unique_ptr<metrics::MetricsServer> server_;
};

}  // namespace hexad::servers
