// Prometheus metrics of endpoints (docs/guides/replicas.md).
#pragma once

#include <string>

#include "metrics/metrics_server.h"
#include "servers/core/router.h"

namespace hexad::launcher {

// A counter if the name ends in _total, and otherwise a gauge.
void AddSample(const std::string& name, const char* help,
               std::vector<prometheus::ClientMetric::Label> labels, double value,
               metrics::MetricsServer::Families& families);

void AddEndpointMetrics(const std::string& volume, const endpoint::EndpointState& state,
                        metrics::MetricsServer::Families& families);

}  // namespace hexad::launcher
