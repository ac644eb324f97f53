// `hexad runner`: runs a cluster's registered backups and mirrors (docs/guides/databases.md). A local
// cluster has one, and a cluster on hosts has one on each host.
#pragma once

#include "absl/status/status.h"
#include "launcher/local_cluster.h"
#include "launcher/runner/runner_options.h"

namespace hexad::launcher {

// Both return after `interrupted`, once the backups have stored their last commits.
absl::Status RunHostRunner(const RunnerOptions& options, const LauncherOptions& launcher);
// `detached`: StartRunner has started it. It also exits once its restart marker is gone.
absl::Status RunLocalRunner(const LocalCluster& local, bool detached);

}  // namespace hexad::launcher
