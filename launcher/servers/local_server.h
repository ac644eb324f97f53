// Prepares and starts the mount of a local cluster's server.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "launcher/local_cluster.h"
#include "launcher/server_files.h"
#include "servers/server_process.h"

namespace hexad::launcher {

absl::Status CheckServerPortFree(const servers::SavedServer& server);

// Without the options.
servers::Serving ServingOf(const ClusterDir& dir, const servers::Engine& engine,
                           const servers::SavedServer& server);

// Returns the mount, without waiting for it. REQUIRES: the start lock, and the volume is not mounted.
absl::StatusOr<ProcessIdentity> SpawnServer(const LocalCluster& local,
                                            const servers::SavedServer& server,
                                            const std::string& candidate);

// Mounts the volume, fencing any writer, and runs this Serving::task to its end.
// REQUIRES: the server is stopped.
absl::Status RunRecipeTask(const LocalCluster& local, const servers::SavedServer& server,
                           const std::string& task);

}  // namespace hexad::launcher
