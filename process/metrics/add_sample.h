// Builds the result of MetricsServer::OnScrape.
#pragma once

#include <string>
#include <vector>

#include "process/metrics/metrics_server.h"

namespace hexad::metrics {

// A counter if the name ends in _total, and otherwise a gauge.
void AddSample(const std::string& name, const char* help,
               std::vector<prometheus::ClientMetric::Label> labels, double value,
               MetricsServer::Families& families);

}  // namespace hexad::metrics
