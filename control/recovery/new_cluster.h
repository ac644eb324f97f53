// Moves the disks of a plan to its new cluster id.
//
// Empty disks can form a quorum by themselves. They would report a name as free, or a log as empty.
// So each disk first moves to a staging id of its own, where no compute finds a quorum. There it
// stores every register, its memberships, and a record of each segment that it must still rebuild.
// Disks enter the new cluster only when all of them have done so.
#pragma once

#include "absl/status/statusor.h"
#include "control/recovery/disks.h"
#include "control/recovery/host.h"

namespace hexad::control {

// Fails unless each node that has a disk in the plan, and is not vacant, responds with that disk.
absl::StatusOr<DiskReports> ReadPlannedDisks(RecoveryHost& host, const Plan& plan);

// May be repeated. REQUIRES: every node has its disk.
absl::Status FormNewCluster(RecoveryHost& host, const Plan& plan);

// What the name of a volume that is cut or gone holds in the new cluster, given its old value.
absl::StatusOr<std::string> RecoveredName(const Plan& plan, const PlannedVolume& volume,
                                          const std::string& value);

}  // namespace hexad::control
