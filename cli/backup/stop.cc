// hexad backup stop.
#include <algorithm>
#include <nlohmann/json.hpp>
#include <optional>

#include "absl/strings/str_cat.h"
#include "cli/backup/archive.h"
#include "cli/backup/running_backup.h"
#include "compute/place_text.h"
#include "control/base/explain.h"
#include "control/volume_view.h"
#include "launcher/plan_cluster.h"

namespace hexad::cli {
namespace {

// The last commit that the backup must store; 0 if its volume is gone.
absl::StatusOr<Lsn> LastCommitOf(const launcher::JobCluster& cluster, const control::JobSpec& job) {
  auto view = control::VolumeView::Of(cluster.cluster(), job.volume);
  if (absl::IsNotFound(view.status())) return Lsn();
  if (!view.ok()) return view.status();
  if (view->state().timeline() != job.timeline.value()) return Lsn();
  const auto newest = view->ConfirmNewest();
  if (!newest.ok()) return newest.status();
  return std::min(*newest, view->replication().complete_to);
}

absl::Status Incomplete(const control::JobSpec& job, const std::string& why) {
  return control::Failed(
      absl::StatusCode::kDataLoss,
      {absl::StrCat("the ", job.id().text(), " is stopped, but may lack the last commits"), why,
       "keep the volume until a new series has them: " +
           control::Command({"backup", "start", job.volume, job.backup()->location.url})});
}

absl::Status CheckEndOfSeries(const Session& session, const control::JobSpec& job,
                              const absl::StatusOr<Lsn>& last_commit) {
  const control::BackupSpec& spec = *job.backup();
  BackupOptions selection;
  selection.volume = job.volume;
  selection.series = spec.series;
  const auto archive = last_commit.ok()
                           ? ReadArchive(NamedArchive{spec.location}, selection, Listed::kIntact)
                           : last_commit.status();
  if (!archive.ok()) {
    const control::Story cause = control::StoryOf(archive.status());
    return Incomplete(job, absl::StrCat(cause.what, cause.why.empty() ? "" : ": ", cause.why));
  }
  const backup::Catalog& catalog = archive->series.front().catalog;
  const std::vector<backup::Range> ranges = catalog.Ranges();
  if (ranges.empty()) return Incomplete(job, "its series has no complete image");
  const backup::Range& last = ranges.back();
  const std::string reach = absl::StrCat(spec.location.url, " can restore it up to ",
                                         StateText(last.last_state, last.to));
  if (session.json) session.Add("restorable_to", compute::TimeText(last.to.value()));
  const backup::LogName& end = catalog.log().back();
  if (end.last < *last_commit || !catalog.CanRestore(end.final_state())) {
    return Incomplete(job, reach);
  }
  session.Say(reach);
  session.Say(
      "Hexad neither expires nor refreshes a stopped series, so a lifecycle rule destroys it.");
  return absl::OkStatus();
}

}  // namespace

absl::Status RunBackupStop(const Session& session, const BackupOptions& options) {
  if (absl::Status valid = launcher::CheckVolumeName(options.volume); !valid.ok()) return valid;
  const auto cluster = OpenBackupCluster(session);
  if (!cluster.ok()) return cluster.status();
  const control::JobId id{control::JobKind::kBackup, options.volume};
  const auto job = cluster->Read(id);  // a damaged or copied job is stopped too
  const absl::StatusOr<Lsn> last_commit = job.ok() ? LastCommitOf(*cluster, *job) : Lsn();
  absl::Status stopped = cluster->Stop(id);
  if (absl::IsNotFound(stopped)) {
    return control::Failed(stopped.code(),
                           {absl::StrCat("volume ", options.volume, " has no running backup"), "",
                            control::Command({"status"})});
  }
  if (!stopped.ok()) return stopped;
  if (session.json) session.Print({{"volume", options.volume}, {"stopped", true}});
  session.Say(id.text() + " stopped");
  absl::Status status = job.ok() ? CheckEndOfSeries(session, *job, last_commit) : absl::OkStatus();
  status.Update(cluster->ForgetCredentials(id));
  return status;
}

}  // namespace hexad::cli
