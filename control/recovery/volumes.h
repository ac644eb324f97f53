// The steps of a recovery that concern single volumes. Both may be repeated.
// REQUIRES: the plan's new cluster is formed.
#pragma once

#include <map>
#include <string>

#include "absl/status/statusor.h"
#include "control/recovery/host.h"

namespace hexad::control {

// Waits for the PGs of each cut volume, and makes its clone. One that can never be cloned is gone.
// One that lacks copies stays closed, and AwaitVolumes tries again.
absl::Status CutVolumes(RecoveryHost& host, Plan& plan);

struct Outcome {
  std::map<std::string, Lsn> opened_at;         // the VDL of each volume that may lack commits
  std::map<std::string, std::string> troubles;  // by volume: why it did not come back as planned
  bool cut_pending = false;  // keep the plan: a later run may bring that volume back
};

// Runs the repairer until the new disks are rebuilt or make no more progress, and checks each
// volume. Computes may run meanwhile. REQUIRES: CutVolumes has succeeded.
absl::StatusOr<Outcome> AwaitVolumes(RecoveryHost& host, const Plan& plan);

}  // namespace hexad::control
