// Timelines that nodes store although no volume has them and no drop is recorded.
#pragma once

#include "absl/status/status.h"
#include "control/cluster.h"
#include "quorum/base/types.h"

namespace hexad::control {

// Refuses a timeline that has a name. NOT_FOUND if no responding node stores it.
absl::Status DropOrphanTimeline(const Cluster& cluster, TimelineId timeline, bool dry_run);

}  // namespace hexad::control
