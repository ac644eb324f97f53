#include "cli/backup/last_commit.h"

#include <algorithm>
#include <vector>

#include "absl/strings/str_cat.h"
#include "cli/backup/archive.h"
#include "control/volume_view.h"
#include "process/status_macros.h"

namespace hexad::cli {

absl::StatusOr<Lsn> LastCommitOf(const launcher::JobCluster& cluster, const control::JobSpec& job) {
  auto view = control::VolumeView::Of(cluster.cluster(), job.volume);
  if (absl::IsNotFound(view.status())) return Lsn();
  if (!view.ok()) return view.status();
  if (view->state().timeline() != job.timeline.value()) return Lsn();
  ASSIGN_OR_RETURN(const Lsn newest, view->ConfirmNewest());
  return std::min(newest, view->replication().complete_to);
}

absl::StatusOr<SeriesReach> ReadSeriesReach(const control::JobSpec& job, Lsn last_commit) {
  const control::BackupSpec& spec = *job.backup();
  BackupOptions selection;
  selection.volume = job.volume;
  selection.series = spec.series;
  ASSIGN_OR_RETURN(const OpenedArchive archive,
                   ReadArchive(NamedArchive{spec.location}, selection, Listed::kIntact));
  const backup::Catalog& catalog = archive.series.front().catalog;
  const std::vector<backup::Range> ranges = catalog.Ranges();
  if (ranges.empty()) return absl::DataLossError("its series has no complete image");
  const backup::Range& last = ranges.back();
  const backup::LogName& end = catalog.log().back();
  return SeriesReach{end.last >= last_commit && catalog.CanRestore(end.final_state()), last.to,
                     absl::StrCat(spec.location.url, " can restore it up to ",
                                  StateText(last.last_state, last.to))};
}

}  // namespace hexad::cli
