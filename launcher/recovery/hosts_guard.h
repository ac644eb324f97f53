// `hexad recover` cannot stop or start a process on another host, so it checks that the user has.
#pragma once

#include "absl/status/status.h"
#include "control/recovery/plan.h"
#include "launcher/local_cluster.h"

namespace hexad::launcher {

// Refuses while a compute responds, or a writer or server calls the nodes.
absl::Status CheckHostWritersStopped(const LocalCluster& local);

// Refuses a plan with a lost node: each node must run, with its data or empty.
absl::Status CheckHostNodesRun(const control::Plan& plan);

}  // namespace hexad::launcher
