#include "control/jobs/job_claim.h"

#include <tuple>

namespace hexad::control {
namespace {

// What commands wait for, and what changes a job's health.
auto Milestones(const JobReport& report) {
  // A backup's lag is about its interval. A switch waits for a mirror's to fall below a second.
  const Duration small_lag = Duration::Seconds(report.mirror.role.has_value() ? 1 : 10);
  return std::tuple(report.revision, report.phase, report.position.has_value(),
                    report.lag().value_or(small_lag) < small_lag, report.copy.has_value(),
                    report.waiting_for.empty(), report.backup, report.mirror.role,
                    report.mirror.term, report.mirror.source, report.mirror.peer_error.empty());
}

}  // namespace

void JobClaim::Observe(const std::optional<JobReport>& report, Instant now) {
  if (report != observed_) first_seen_at_ = now;
  observed_ = report;
  last_seen_at_ = now;
}

bool JobClaim::IsOpen(bool able) const {
  if (!observed_.has_value() || is_ours() || observed_->phase == JobPhase::kStopped) return true;
  if (able && observed_->phase == JobPhase::kUnable) return true;
  return last_seen_at_ - first_seen_at_ >= kTakeoverAfter;
}

bool JobClaim::MayReplace(const std::optional<JobReport>& current, bool able) const {
  return !current.has_value() || IsOurs(current) || (current == observed_ && IsOpen(able));
}

Duration ReportInterval(const JobReport& stored, const JobReport& next) {
  if (Milestones(stored) != Milestones(next)) return Duration::Millis(200);
  if (stored.copy != next.copy) return Duration::Seconds(1);
  return Duration::Seconds(stored.position != next.position ? 2 : 5);
}

JobReport FirstReport(const JobSpec& spec, const std::optional<JobReport>& previous) {
  JobReport report{.revision = spec.revision};
  const BackupSpec* backup = spec.backup();
  if (backup != nullptr) {
    report.backup.series = backup->series;
    report.backup.verifies = backup->verification != Verification::kOff;
  }
  if (!previous.has_value()) return report;
  const bool continues = backup != nullptr ? previous->backup.series == backup->series
                                           : previous->revision == spec.revision;
  if (!continues) return report;
  report.current_at = previous->current_at;
  report.retention = previous->retention;
  report.backup.restorable_from = previous->backup.restorable_from;
  report.backup.gaps = previous->backup.gaps;
  report.backup.defect = previous->backup.defect;
  if (!report.backup.verifies) return report;
  report.backup.verified_at = previous->backup.verified_at;
  report.backup.problem = previous->backup.problem;
  return report;
}

}  // namespace hexad::control
