#include "process/metrics/add_sample.h"

#include <algorithm>
#include <utility>

namespace hexad::metrics {

void AddSample(const std::string& name, const char* help,
               std::vector<prometheus::ClientMetric::Label> labels, double value,
               MetricsServer::Families& families) {
  auto family = std::ranges::find(families, name, &prometheus::MetricFamily::name);
  if (family == families.end()) {
    using Type = prometheus::MetricType;
    const Type type = name.ends_with("_total") ? Type::Counter : Type::Gauge;
    family = families.insert(family, {name, help, type, {}});
  }
  prometheus::ClientMetric& metric = family->metric.emplace_back();
  metric.label = std::move(labels);
  metric.gauge.value = metric.counter.value = value;
}

}  // namespace hexad::metrics
