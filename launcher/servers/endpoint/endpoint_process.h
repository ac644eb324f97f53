// `hexad serve --endpoint`: the one process that listens for all of a local cluster's servers with an
// endpoint (docs/guides/replicas.md). StartEndpoint starts it. It never takes the cluster's lock.
#pragma once

#include "absl/status/status.h"
#include "launcher/local_cluster.h"

namespace hexad::launcher {

// Runs until it is interrupted or no server needs it. Returns at once if another one runs.
absl::Status RunEndpointProcess(LocalCluster& local);

}  // namespace hexad::launcher
