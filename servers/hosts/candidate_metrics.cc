#include "servers/hosts/candidate_metrics.h"

#include <utility>

#include "process/metrics/add_sample.h"
#include "process/status_macros.h"
#include "servers/endpoint_metrics.h"
#include "servers/replicas/replica_metrics.h"
#include "servers/replicas/replica_report.h"
#include "servers/supervisor_times.h"

namespace hexad::servers {

absl::StatusOr<std::unique_ptr<CandidateMetrics>> CandidateMetrics::Start(
    const std::string& address) {
  ASSIGN_OR_RETURN(auto server, metrics::MetricsServer::Start(address));
  return std::make_unique<CandidateMetrics>(std::move(server));
}

CandidateMetrics::CandidateMetrics(std::unique_ptr<metrics::MetricsServer> server)
    : server_(std::move(server)) {
  server_->OnScrape([this] { return Collect(); });
}

metrics::MetricsServer::Families CandidateMetrics::Collect() {
  metrics::MetricsServer::Families families;
  const absl::MutexLock lock(&mutex_);
  for (const auto& [name, volume] : volumes_) {
    if (MonotonicMillis() >= volume.shown_until) continue;
    const auto add = [&](const char* metric, const char* help, bool value) {
      metrics::AddSample(metric, help, {{"volume", name}}, value ? 1 : 0, families);
    };
    const ServerReport& own = volume.own;
    add("hexad_server_up", "1 if this host's database server responds",
        own.phase == ServerPhase::kServing);
    add("hexad_server_wanted", "1 if the server should run on some host", volume.is_wanted);
    add("hexad_server_standby", "1 if this host waits to take over",
        own.phase == ServerPhase::kStandby && own.is_fit());
    add("hexad_server_unfit", "1 if this host could not start the server", !own.is_fit());
    if (volume.endpoint) AddEndpointMetrics(name, *volume.endpoint, families);
    if (!own.replica) continue;
    control::ReplicaStatus replica = own.replica->status;
    replica.name = ReplicaName(name, own.replica->index);
    AddReplicaSamples(name, replica, families);
  }
  return families;
}

void CandidateMetrics::Set(const std::string& volume, const ServerReport& own,
                           const control::ServerSpec& spec,
                           const std::optional<endpoint::EndpointState>& state) {
  const bool is_paused = spec.endpoint.pause_after_ms > 0 && !own.is_active() &&
                         own.phase != ServerPhase::kFailed && own.endpoint &&
                         own.endpoint->upstream_epoch == 0 && !own.endpoint->wants_server;
  const absl::MutexLock lock(&mutex_);
  Volume& shown = volumes_[volume] = {own, !spec.stopped && !is_paused, state};
  if (shown.endpoint && is_paused) shown.endpoint->activity = endpoint::Activity::kPaused;
}

void CandidateMetrics::Retire(const std::string& volume) {
  const process::Millis now = MonotonicMillis();
  const absl::MutexLock lock(&mutex_);
  std::erase_if(volumes_, [now](const auto& one) { return now >= one.second.shown_until; });
  volumes_[volume] = {.shown_until = now + std::chrono::minutes(10)};
}

prometheus::Counter& CandidateMetrics::Failures(const std::string& volume) {
  return server_->Counter("hexad_server_failures_total",
                          "Failed starts, crashes and hangs on this host", {{"volume", volume}});
}

}  // namespace hexad::servers
