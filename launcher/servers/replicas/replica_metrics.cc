#include "launcher/servers/replicas/replica_metrics.h"

#include <algorithm>

#include "launcher/replicas/replica_files.h"

namespace hexad::launcher {

void AddReplicaMetrics(const ClusterDir& dir, const std::string& volume,
                       metrics::MetricsServer::Families& families) {
  const auto server = LoadServer(dir, volume);
  if (!server.ok() || server->spec.stopped || IsPaused(dir, volume)) return;
  for (ReplicaId id{volume, 1}; id.index <= server->spec.endpoint.replicas; ++id.index) {
    const auto add = [&](const std::string& suffix, const char* help, std::optional<uint64_t> value,
                         double unit = 1) {
      if (!value) return;
      const std::string name = "hexad_server_replica_" + suffix;
      auto family = std::ranges::find(families, name, &prometheus::MetricFamily::name);
      if (family == families.end()) {
        using Type = prometheus::MetricType;
        const Type type = name.ends_with("_total") ? Type::Counter : Type::Gauge;
        family = families.insert(family, {name, help, type, {}});
      }
      prometheus::ClientMetric& metric = family->metric.emplace_back();
      metric.label = {{"volume", volume}, {"replica", id.name()}};
      metric.gauge.value = metric.counter.value = static_cast<double>(*value) * unit;
    };
    const auto report = LoadReplicaReport(dir, id);
    const auto status = StatusOfReplica(id, report);
    add("serving", "1 if it is streaming within --max-lag", status.state == "streaming" ? 1 : 0);
    add("lag_seconds", "It has every commit older than this", status.lag_us, 1e-6);
    add("base_age_seconds", "Age of the snapshot that it reads", status.base_age_ms, 1e-3);
    add("local_bytes", "Disk space of its overlay", status.local_bytes);
    if (!report) continue;
    add("restarts_total", "Starts after its supervisor's first", report->restarts);
    add("base_moves_total", "Since its last start", report->base_moves);
  }
}

}  // namespace hexad::launcher
