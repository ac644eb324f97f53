// Finds the processes that write or stand by for volumes, by asking the nodes (proto/caller.h).
#pragma once

#include <vector>

#include "absl/status/statusor.h"
#include "control/cluster.h"
#include "process/wait.h"
#include "proto/caller.h"

namespace hexad::v1 {
class NodeDescription;
}

namespace hexad::control {

// Each caller once, as the node that heard from it last reports it. Ignores nodes of other clusters.
std::vector<proto::Caller> MergeCallers(
    const std::vector<absl::StatusOr<v1::NodeDescription>>& nodes, ClusterId cluster);

// Empty if all nodes are known to be down or paused. UNAVAILABLE if none of the others responds.
absl::StatusOr<std::vector<proto::Caller>> ListCallers(const Cluster& cluster,
                                                       process::Millis timeout);

}  // namespace hexad::control
