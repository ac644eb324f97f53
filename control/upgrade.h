// The calls of `hexad upgrade`. upgrade_plan.h decides.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "control/cluster.h"
#include "control/upgrade_plan.h"
#include "process/wait.h"

namespace hexad::control {

// A caller without a connection counts for so long after its last call.
inline constexpr process::Millis kCallerCountsFor{10'000};

// REQUIRES: the cluster is formed.
UpgradeView LookAtReleases(const Cluster& cluster);

// OK once every node has stored `level`. Idempotent. REQUIRES: a plan with this target was ready.
absl::Status RaiseLevel(const Cluster& cluster, uint32_t level);

// Takes a cluster that was formed just now to the level of its release. If its nodes run several
// releases, or one stays unreachable, it says so and leaves the level.
absl::Status RaiseNewCluster(const Cluster& cluster);

// Refuses while a node of a local cluster runs 0.3.0. Its endpoint and servers then do too, and admit
// every user of the machine.
absl::Status RequireUserFilter(const Cluster& cluster, const std::string& what);

}  // namespace hexad::control
