// Runs a recovery (control/recovery/recovery.h) on the cluster of a directory. The name of the plan's
// file in recovery/ shows its phase:
//
//   unfinished.json  the cluster-wide phase; no compute or mount starts
//   rebuilding.json  the cluster may be used; only the wait for the volumes and the report are left
//   report-ID.json   finished
#pragma once

#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "control/recovery/volumes.h"
#include "launcher/recovery/local_host.h"

namespace hexad::launcher {

struct StoredPlans {
  std::optional<control::Plan> unfinished;
  std::optional<control::Plan> rebuilding;
};

// These four change nothing.
absl::StatusOr<StoredPlans> ReadStoredPlans(const ClusterDir& dir);
control::WriterPositions AskWriters(Launcher& launcher);
absl::StatusOr<control::Plan> PlanRecovery(Launcher& launcher,
                                           const control::WriterPositions& writers,
                                           const std::optional<control::Plan>& unfinished);
// False if the plan's nodes or disks have changed; it says how.
absl::StatusOr<bool> CanResume(Launcher& launcher, const control::Plan& plan);

// The caller of these four holds the directory's lock.
// On hosts, it only checks that the writers have stopped.
absl::Status StopWriters(Launcher& launcher);
absl::Status StartPlannedNodes(Launcher& launcher, const control::Plan& plan);
// Stops all writers, plans again, and stores the plan. Refused if it is worse than `agreed`.
absl::StatusOr<control::Plan> BeginRecovery(Launcher& launcher, const control::Plan& agreed,
                                            const control::WriterPositions& writers,
                                            const std::optional<control::Plan>& unfinished);
// Runs the cluster-wide phase.
absl::StatusOr<control::Plan> ReconfigureCluster(Launcher& launcher, control::Plan plan,
                                                 const ShowProgress& progress);

// Waits for the volumes, and writes the report. The caller does not hold the lock.
absl::StatusOr<control::Outcome> FinishRecovery(Launcher& launcher, const control::Plan& plan,
                                                const ShowProgress& progress);
std::string ReportFile(const ClusterDir& dir, const control::Plan& plan);

}  // namespace hexad::launcher
