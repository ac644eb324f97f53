#include "launcher/servers/hosts/candidate_metrics.h"

#include <utility>

#include "launcher/servers/endpoint/endpoint_metrics.h"
#include "metrics/metrics_server.h"

namespace hexad::launcher {

struct CandidateMetrics::Series {
  using Gauges = prometheus::Family<prometheus::Gauge>;

  std::unique_ptr<metrics::MetricsServer> server;
  metrics::Labels labels;
  Gauges& up = server->GaugeFamily("hexad_server_up", "1 if this host's database server responds");
  Gauges& wanted =
      server->GaugeFamily("hexad_server_wanted", "1 if the server should run on some host");
  Gauges& standby =
      server->GaugeFamily("hexad_server_standby", "1 if this host waits to take over");
  Gauges& unfit =
      server->GaugeFamily("hexad_server_unfit", "1 if this host could not start the server");
  prometheus::Counter& failures = server->Counter(
      "hexad_server_failures_total", "Failed starts, crashes and hangs on this host", labels);
};

absl::StatusOr<std::unique_ptr<CandidateMetrics>> CandidateMetrics::Start(
    const std::string& address, const std::string& volume) {
  auto server = metrics::MetricsServer::Start(address);
  if (!server.ok()) return server.status();
  auto series = std::make_unique<Series>(Series{*std::move(server), {{"volume", volume}}});
  return std::unique_ptr<CandidateMetrics>(new CandidateMetrics(std::move(series)));
}

CandidateMetrics::CandidateMetrics(std::unique_ptr<Series> series) : series_(std::move(series)) {
  series_->server->OnScrape([this] {
    metrics::MetricsServer::Families families;
    const absl::MutexLock lock(&mutex_);
    if (endpoint_) AddEndpointMetrics(series_->labels.at("volume"), *endpoint_, families);
    return families;
  });
}

CandidateMetrics::~CandidateMetrics() { series_->server->StopRefreshing(); }

void CandidateMetrics::Set(control::CandidatePhase phase, bool is_fit,
                           const control::ServerSpec& spec,
                           const control::CandidateEndpoint& report,
                           std::optional<endpoint::EndpointState> state) {
  const bool is_paused = !spec.stopped && spec.endpoint.pause_after_ms > 0 &&
                         phase < control::CandidatePhase::kStarting && report.upstream_epoch == 0 &&
                         !report.wants_server;
  const bool wanted = !spec.stopped && !is_paused;
  series_->up.Add(series_->labels).Set(phase == control::CandidatePhase::kServing ? 1 : 0);
  series_->standby.Add(series_->labels)
      .Set(phase == control::CandidatePhase::kStandby && is_fit ? 1 : 0);
  series_->unfit.Add(series_->labels).Set(is_fit ? 0 : 1);
  series_->wanted.Add(series_->labels).Set(wanted ? 1 : 0);
  if (state && is_paused) state->activity = endpoint::Activity::kPaused;
  const absl::MutexLock lock(&mutex_);
  endpoint_ = std::move(state);
}

void CandidateMetrics::CountFailure() { series_->failures.Increment(); }

}  // namespace hexad::launcher
