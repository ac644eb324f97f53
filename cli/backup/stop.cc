// hexad backup stop.
#include <nlohmann/json.hpp>
#include <optional>

#include "absl/strings/str_cat.h"
#include "cli/backup/archive.h"
#include "cli/backup/last_commit.h"
#include "cli/backup/running_backup.h"
#include "compute/place_text.h"
#include "launcher/plan_cluster.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"

namespace hexad::cli {
namespace {

absl::Status Incomplete(const control::JobSpec& job, const std::string& why) {
  return process::Failed(
      absl::StatusCode::kDataLoss,
      {absl::StrCat("the ", job.id().text(), " is stopped, but may lack the last commits"), why,
       "keep the volume until a new series has them: " +
           process::Command({"backup", "start", job.volume, job.backup()->location.url})});
}

absl::Status CheckEndOfSeries(const Session& session, const control::JobSpec& job,
                              const absl::StatusOr<Lsn>& last_commit) {
  const auto reach = last_commit.ok() ? ReadSeriesReach(job, *last_commit) : last_commit.status();
  if (!reach.ok()) {
    const process::Problem cause = process::ProblemOf(reach.status());
    return Incomplete(job, absl::StrCat(cause.what, cause.why.empty() ? "" : ": ", cause.why));
  }
  if (session.json) session.Add("restorable_to", compute::TimeText(reach->restorable_to.value()));
  if (!reach->has_last_commit) return Incomplete(job, reach->text);
  session.Say(reach->text);
  session.Say(
      "Hexad neither expires nor refreshes a stopped series, so a lifecycle rule destroys it.");
  return absl::OkStatus();
}

}  // namespace

absl::Status RunBackupStop(const Session& session, const BackupOptions& options) {
  RETURN_IF_ERROR(launcher::CheckVolumeName(options.volume));
  ASSIGN_OR_RETURN(const auto cluster, OpenBackupCluster(session));
  const control::JobId id{control::JobKind::kBackup, options.volume};
  const auto job = cluster.Read(id);  // a damaged or copied job is stopped too
  const absl::StatusOr<Lsn> last_commit = job.ok() ? LastCommitOf(cluster, *job) : Lsn();
  absl::Status stopped = cluster.Stop(id);
  if (absl::IsNotFound(stopped)) {
    return process::Failed(stopped.code(),
                           {absl::StrCat("volume ", options.volume, " has no running backup"), "",
                            process::Command({"status"})});
  }
  if (!stopped.ok()) return stopped;
  if (session.json) session.Print({{"volume", options.volume}, {"stopped", true}});
  session.Say(id.text() + " stopped");
  absl::Status status = job.ok() ? CheckEndOfSeries(session, *job, last_commit) : absl::OkStatus();
  status.Update(cluster.ForgetCredentials(id));
  return status;
}

}  // namespace hexad::cli
