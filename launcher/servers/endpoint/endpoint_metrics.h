// Prometheus metrics of endpoints (docs/guides/replicas.md).
#pragma once

#include <string>

#include "compute/endpoint/core/router.h"
#include "metrics/metrics_server.h"

namespace hexad::launcher {

void AddEndpointMetrics(const std::string& volume, const endpoint::EndpointState& state,
                        metrics::MetricsServer::Families& families);

}  // namespace hexad::launcher
