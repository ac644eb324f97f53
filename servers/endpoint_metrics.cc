#include "servers/endpoint_metrics.h"

#include "process/metrics/add_sample.h"

namespace hexad::servers {

void AddEndpointMetrics(const std::string& volume, const endpoint::EndpointState& state,
                        metrics::MetricsServer::Families& families) {
  const auto add = [&](const std::string& suffix, const char* help, uint64_t value) {
    metrics::AddSample("hexad_endpoint_" + suffix, help, {{"volume", volume}},
                       static_cast<double>(value), families);
  };
  add("clients", "Open connections, including those that wait", state.clients);
  add("waiting", "Connections that wait for a server", state.waiting);
  add("paused", "1 if the server is paused", state.activity == endpoint::Activity::kPaused ? 1 : 0);
  add("writer_ready", "1 if the primary gets new clients", state.writer_generation ? 1 : 0);
  add("replicas_ready", "Replicas that get new clients", state.replicas.size());
  add("accepted_total", "Connections accepted", state.accepted);
  add("held_total", "Connections that had to wait", state.held);
  add("refused_total", "Connections refused at a limit", state.refused);
  add("timed_out_total", "Connections closed after waiting for 60 s", state.timed_out);
  add("wakes_total", "How often a connection woke the server", state.wakes);
}

}  // namespace hexad::servers
