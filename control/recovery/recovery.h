// Plans the recovery of a cluster that has lost a quorum, and runs its cluster-wide phase:
//
//   lost directories moved aside -> empty disks started, spares chosen -> new cluster formed
//   -> volumes cut
//
// The cluster can then be used: each volume opens once a write quorum of its PGs is rebuilt.
// AwaitVolumes (volumes.h) waits for that. Every step may be repeated from the stored plan.
#pragma once

#include <optional>

#include "absl/status/statusor.h"
#include "control/recovery/host.h"

namespace hexad::control {

// Changes nothing. REQUIRES: `writers` were asked before this call.
absl::StatusOr<Plan> PlanRecovery(RecoveryHost& host, const WriterPositions& writers,
                                  const std::optional<Plan>& unfinished);

// The nodes that must run for CheckResumable.
std::vector<NodeId> NodesInUse(const Plan& plan);
// An error says why a new plan is needed.
absl::Status CheckResumable(RecoveryHost& host, const Plan& plan);

// REQUIRES: the plan is stored, and the writers of the old cluster have stopped.
absl::Status Reconfigure(RecoveryHost& host, Plan& plan);

}  // namespace hexad::control
