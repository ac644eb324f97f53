// Prometheus metrics of replicas (docs/guides/replicas.md).
#pragma once

#include "control/servers/replica_status.h"
#include "process/metrics/metrics_server.h"

namespace hexad::servers {

void AddReplicaSamples(const std::string& volume, const control::ReplicaStatus& status,
                       metrics::MetricsServer::Families& families);

}  // namespace hexad::servers
