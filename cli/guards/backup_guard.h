// The guard of a volume's backup (launcher/servers/guard_checks.h). Only the archive can clear it: a
// job's report may be old, and the store may have lost an object since.
#pragma once

#include <optional>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "compute/engine.h"
#include "launcher/jobs/job_cluster.h"

namespace hexad::cli {

class BackupGuard {
 public:
  // Nothing if the volume has no backup. That of a copied directory is the original's.
  static absl::StatusOr<std::optional<BackupGuard>> Of(const launcher::Launcher& launcher,
                                                       const compute::VolumeEntry& volume);

  // Checks for the last commit so far, or for `last_commit`. It first waits some seconds for a healthy
  // backup, and makes one with a long --every store its commits now.
  absl::Status CatchUpAndCheck(std::optional<Lsn> last_commit = std::nullopt);
  // Changes nothing, and does not wait.
  absl::Status Check();

 private:
  BackupGuard(launcher::JobCluster cluster, control::JobSpec job)
      : cluster_(std::move(cluster)), job_(std::move(job)) {}

  absl::Status AwaitCommit(Lsn commit);
  absl::Status CheckArchive(const absl::StatusOr<Lsn>& commit);
  bool IsRunnerDown() const;

  launcher::JobCluster cluster_;
  control::JobSpec job_;
  std::optional<Lsn> restorable_;  // the last commit that a check has found in the archive
};

}  // namespace hexad::cli
