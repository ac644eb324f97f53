// What a process with volumes open (hexad-compute, and `hexad bench write`) tells Prometheus, names
// hexad_compute_*. Nothing is counted twice, nor kept: every page is made anew of
// Volume::Statistics and Volume::Status, so that a volume that was closed is gone from it.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "compute/engine.h"
#include "process/metrics/metrics_server.h"

namespace hexad::compute {

using VolumesByName = std::map<std::string, std::shared_ptr<Volume>>;

class ComputeMetrics {
 public:
  // `open` says what is open now, from any thread; both must outlive this.
  ComputeMetrics(metrics::MetricsServer& server, std::function<VolumesByName()> open);
  ~ComputeMetrics();
  ComputeMetrics(const ComputeMetrics&) = delete;
  ComputeMetrics& operator=(const ComputeMetrics&) = delete;

 private:
  metrics::MetricsServer& server_;
};

// What the repairer saw at its last turn. The server must outlive this.
class RepairMetrics {
 public:
  explicit RepairMetrics(metrics::MetricsServer& server);
  void Set(size_t pgs_not_whole, size_t waits, int can_lose_nodes);

 private:
  prometheus::Gauge& pgs_not_whole_;
  prometheus::Gauge& waits_;
  prometheus::Gauge& can_lose_nodes_;
};

}  // namespace hexad::compute
