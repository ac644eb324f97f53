// Whether a backup can restore its volume's last commit. `backup stop` asks, and so does every deletion.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "launcher/jobs/job_cluster.h"

namespace hexad::cli {

// The last commit that the backup or mirror must have; 0 if its volume is gone.
absl::StatusOr<Lsn> LastCommitOf(const launcher::JobCluster& cluster, const control::JobSpec& job);

struct SeriesReach {
  bool has_last_commit = false;
  CommitTime restorable_to = {};
  std::string text = {};  // "URL can restore it up to TIME (LSN 1,200)"
};
// Lists the job's series in the store. DATA_LOSS if nothing of it can be restored.
absl::StatusOr<SeriesReach> ReadSeriesReach(const control::JobSpec& job, Lsn last_commit);

}  // namespace hexad::cli
