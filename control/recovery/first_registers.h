// What a founder holds when it begins to vote in the cluster that a recovery forms.
//
// Four empty disks are a write quorum by themselves. They would tell a program that a name is free,
// or accept a ballot below that of a survivor's old value. So each founder is given every register
// before the next one enters: no quorum consists of empty disks at any time.
#pragma once

#include "absl/status/status.h"
#include "control/recovery/disks.h"
#include "control/recovery/plan.h"

namespace hexad::launcher::recovery {

// May be repeated. REQUIRES: the node is in the plan's new cluster.
absl::Status GiveFirstRegisters(Disks& disks, const Plan& plan, const NodeId& founder);

}  // namespace hexad::launcher::recovery
