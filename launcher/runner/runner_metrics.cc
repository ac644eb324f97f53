#include "launcher/runner/runner_metrics.h"

#include <algorithm>
#include <vector>

#include "compute/io/clocks.h"
#include "process/metrics/add_sample.h"
#include "process/metrics/metrics_server.h"
#include "process/status_macros.h"

namespace hexad::launcher {
namespace {

using Families = metrics::MetricsServer::Families;

double InSeconds(int64_t micros) { return static_cast<double>(micros) / 1e6; }

void AddJobMetrics(const control::JobId& id, const std::optional<control::JobReport>& report,
                   Families& families) {
  const auto add = [&](const std::string& name, const char* help, auto value) {
    metrics::AddSample(name, help, {{"kind", NameOf(id.kind)}, {"volume", id.volume}},
                       static_cast<double>(value), families);
  };
  const bool is_up = report.has_value() && report->phase <= control::JobPhase::kRunning;
  add("hexad_job_up", "1 if this runner has the job, and it works", is_up);
  if (!report.has_value()) return;
  add("hexad_job_errors_total", "How often the job began to fail", report->errors);
  if (report->current_at != CommitTime()) {
    add("hexad_job_lag_seconds", "Commits of this recent a time may not be stored yet",
        InSeconds(compute::WallClockNow().value() - report->current_at.value()));
  }
  if (report->retention != Duration()) {
    add("hexad_job_source_retention_seconds", "A longer lag causes a gap or a new copy",
        InSeconds(report->retention.micros()));
  }
  const control::BackupReport& backup = report->backup;
  if (backup.restorable_from != CommitTime()) {
    add("hexad_backup_gaps", "Periods that cannot be restored", backup.gaps);
  }
  if (id.kind == control::JobKind::kBackup && backup.verifies) {
    add("hexad_backup_verified_timestamp_seconds", "When it was last verified; 0: never",
        InSeconds(backup.verified_at.value()));
  }
  if (id.kind == control::JobKind::kBackup) {
    add("hexad_backup_damaged", "1 if that verification, or the last listing, found a problem",
        !backup.problem.empty() || !backup.defect.empty());
  }
  if (const auto& role = report->mirror.role) {
    add("hexad_mirror_role", "0: primary; 1: mirror; 2: demoted", static_cast<int>(*role));
    add("hexad_mirror_term", "Raised by each switch and promotion", report->mirror.term);
  }
}

}  // namespace

RunnerMetrics::RunnerMetrics() = default;

RunnerMetrics::~RunnerMetrics() {
  if (server_ != nullptr) server_->StopRefreshing();
}

absl::Status RunnerMetrics::Serve(const std::string& address) {
  ASSIGN_OR_RETURN(auto server, metrics::MetricsServer::Start(address));
  server_ = std::move(server);
  server_->OnScrape([this] {
    Families families;
    const absl::MutexLock lock(&mutex_);
    for (const auto& [id, report] : jobs_) AddJobMetrics(id, report, families);
    return families;
  });
  return absl::OkStatus();
}

void RunnerMetrics::Set(Jobs jobs) {
  const absl::MutexLock lock(&mutex_);
  jobs_ = std::move(jobs);
}

}  // namespace hexad::launcher
