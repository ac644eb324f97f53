// Drops the branches that have expired (servers/core/branch_expiry.h). Every runner does so, without
// a claim: the drop is atomic. It only frees the name, and the repairer deletes the data.
#pragma once

#include <stop_token>

#include "launcher/local_cluster.h"
#include "launcher/runner/runner_options.h"

namespace hexad::launcher {

// Returns when it is asked to stop.
void ReapBranches(const std::stop_token& stop, const RunnerOptions& options,
                  const LauncherOptions& launcher);

}  // namespace hexad::launcher
