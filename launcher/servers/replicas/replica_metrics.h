// Prometheus metrics of a local cluster's replicas (docs/guides/replicas.md). The endpoint process serves them.
#pragma once

#include "launcher/cluster_dir.h"
#include "metrics/metrics_server.h"

namespace hexad::launcher {

void AddReplicaMetrics(const ClusterDir& dir, const std::string& volume,
                       metrics::MetricsServer::Families& families);

}  // namespace hexad::launcher
