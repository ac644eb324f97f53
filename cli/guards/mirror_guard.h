// The guard of a volume's mirrors (launcher/servers/guard_checks.h). Only a mirror's own manifest can
// clear it: the primary's cluster knows its peers, but not how far they have replayed.
#pragma once

#include <optional>
#include <utility>

#include "absl/status/statusor.h"
#include "compute/engine.h"
#include "launcher/jobs/job_cluster.h"
#include "process/wait.h"

namespace hexad::cli {

class MirrorGuard {
 public:
  // Nothing unless the volume has peers and commits of its own. Those of a copied directory are the
  // original's.
  static absl::StatusOr<std::optional<MirrorGuard>> Of(const launcher::Launcher& launcher,
                                                       const compute::VolumeEntry& volume);

  // Checks for the last commit so far, or for `last_commit`. It waits some seconds for a lagging mirror.
  absl::Status CatchUpAndCheck(std::optional<Lsn> last_commit = std::nullopt) const;
  absl::Status Check() const;  // does not wait

 private:
  MirrorGuard(launcher::JobCluster cluster, control::JobSpec job, TimelineId family)
      : cluster_(std::move(cluster)), job_(std::move(job)), family_(family) {}

  absl::Status CheckPeers(std::optional<Lsn> last_commit, process::Millis timeout) const;
  absl::Status CheckPeer(const control::Peer& peer, Lsn commit, process::Millis timeout) const;

  launcher::JobCluster cluster_;
  control::JobSpec job_;
  TimelineId family_;
};

}  // namespace hexad::cli
