#include "servers/replicas/replica_metrics.h"

#include "process/metrics/add_sample.h"

namespace hexad::servers {

void AddReplicaSamples(const std::string& volume, const control::ReplicaStatus& status,
                       metrics::MetricsServer::Families& families) {
  const auto add = [&](const std::string& suffix, const char* help, std::optional<uint64_t> value,
                       double unit = 1) {
    if (!value) return;
    metrics::AddSample("hexad_server_replica_" + suffix, help,
                       {{"volume", volume}, {"replica", status.name}},
                       static_cast<double>(*value) * unit, families);
  };
  add("serving", "1 if it is streaming within --max-lag", status.streams() ? 1 : 0);
  add("lag_seconds", "It has every commit older than this", status.lag_us, 1e-6);
  add("base_age_seconds", "Age of the snapshot that it reads", status.base_age_ms, 1e-3);
  add("local_bytes", "Disk space of its overlay", status.local_bytes);
  add("restarts_total", "Starts after its supervisor's first", status.restarts);
  add("base_moves_total", "Since its last start", status.base_moves);
}

}  // namespace hexad::servers
