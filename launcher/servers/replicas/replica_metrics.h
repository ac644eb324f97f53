// Prometheus metrics of replicas (docs/guides/replicas.md).
#pragma once

#include "control/servers/replica_status.h"
#include "launcher/cluster_dir.h"
#include "process/metrics/metrics_server.h"

namespace hexad::launcher {

void AddReplicaSamples(const std::string& volume, const control::ReplicaStatus& status,
                       metrics::MetricsServer::Families& families);
// Of a local cluster, whose endpoint process serves them.
void AddReplicaMetrics(const ClusterDir& dir, const std::string& volume,
                       metrics::MetricsServer::Families& families);

}  // namespace hexad::launcher
