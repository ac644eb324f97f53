// Gives each database server a Prometheus port that survives restarts and failovers.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "launcher/cluster_dir.h"

namespace hexad::launcher {

// The server's previous port or, if that is taken or outside the cluster's blocks, a new one.
// REQUIRES: the volume's last mount has exited.
absl::StatusOr<int> AssignMetricsPort(const ClusterDir& dir, const std::string& volume);

}  // namespace hexad::launcher
