// Prometheus metrics of endpoints (docs/guides/replicas.md).
#pragma once

#include <string>

#include "process/metrics/metrics_server.h"
#include "servers/core/router.h"

namespace hexad::servers {

void AddEndpointMetrics(const std::string& volume, const endpoint::EndpointState& state,
                        metrics::MetricsServer::Families& families);

}  // namespace hexad::servers
