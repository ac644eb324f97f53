#include "cli/guards/backup_guard.h"

#include <variant>

#include "absl/strings/str_cat.h"
#include "cli/backup/last_commit.h"
#include "cli/interrupt.h"
#include "launcher/machine/runner_name.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"

namespace hexad::cli {

absl::StatusOr<std::optional<BackupGuard>> BackupGuard::Of(const launcher::Launcher& launcher,
                                                           const compute::VolumeEntry& volume) {
  ASSIGN_OR_RETURN(const auto nodes, launcher.cluster().ConnectNodes());
  const auto job = control::JobRegisters(nodes).Read({control::JobKind::kBackup, volume.name});
  if (absl::IsNotFound(job.status())) return std::nullopt;
  RETURN_IF_ERROR(job.status());
  if (job->timeline != volume.timeline) return std::nullopt;
  ASSIGN_OR_RETURN(const bool is_copy, launcher::IsJobOfAnotherDirectory(launcher.dir(), *job));
  if (is_copy) return std::nullopt;
  ASSIGN_OR_RETURN(auto cluster,
                   launcher::JobCluster::Open(launcher.dir().shown(), "", launcher.options()));
  return BackupGuard(std::move(cluster), *job);
}

absl::Status BackupGuard::CatchUpAndCheck(std::optional<Lsn> last_commit) {
  const absl::StatusOr<Lsn> commit = last_commit ? *last_commit : LastCommitOf(cluster_, job_);
  if (commit.ok() && restorable_ == *commit) return absl::OkStatus();
  if (commit.ok() && !IsRunnerDown()) {
    // If it does not catch up, the archive shows what is missing.
    if (absl::Status waited = AwaitCommit(*commit); absl::IsCancelled(waited)) return waited;
  }
  return CheckArchive(commit);
}

absl::Status BackupGuard::Check() { return CheckArchive(LastCommitOf(cluster_, job_)); }

bool BackupGuard::IsRunnerDown() const {
  return cluster_.is_local() &&
         cluster_.dir()->StateOf(launcher::kRunner) == launcher::ProcessState::kDown;
}

absl::Status BackupGuard::AwaitCommit(Lsn commit) {
  constexpr process::Millis kTimeout{15'000};
  bool may_restart = job_.backup()->every > Duration::Seconds(2);
  const auto is_over = [&](const control::JobReport& report) -> absl::StatusOr<bool> {
    // The runner may have begun another series.
    if (!report.backup.series.empty())
      std::get<control::BackupSpec>(job_.work).series = report.backup.series;
    if (report.phase == control::JobPhase::kFailing) return true;
    if (!report.backup.has_base || !report.position) return false;
    if (report.position->read_to >= commit) return true;
    if (!std::exchange(may_restart, false)) return false;
    // A new revision restarts the job, which stores its last commits when it stops.
    ASSIGN_OR_RETURN(const control::JobSpec current, cluster_.Read(job_.id()));
    RETURN_IF_ERROR(cluster_.registers().Write(current).status());
    return false;
  };
  return cluster_.Await(job_.id(), {"the " + job_.id().text(), kTimeout, "", Interrupted}, is_over)
      .status();
}

absl::Status BackupGuard::CheckArchive(const absl::StatusOr<Lsn>& commit) {
  const auto reach = commit.ok() ? ReadSeriesReach(job_, *commit) : commit.status();
  if (absl::IsCancelled(reach.status())) return reach.status();
  const std::string next = IsRunnerDown() ? "start the runner: " + process::Command({"up"})
                                          : process::Command({"doctor"});
  if (!reach.ok()) {
    const process::Problem cause = process::ProblemOf(reach.status());
    return process::Failed(
        reach.status().code(),
        {absl::StrCat("the ", job_.id().text(), " may lack the last commits"),
         absl::StrCat(cause.what, cause.why.empty() ? "" : ": ", cause.why), next});
  }
  if (!reach->has_last_commit) {
    return process::Refused(
        {absl::StrCat("the ", job_.id().text(), " lacks the last commits"), reach->text, next});
  }
  restorable_ = *commit;
  return absl::OkStatus();
}

}  // namespace hexad::cli
