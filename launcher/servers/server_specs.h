// Keeps a server's register and its local copy in step. A change goes to the copy first, so it also
// takes effect without a quorum. REQUIRES: the caller holds the cluster's lock.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "launcher/local_cluster.h"
#include "launcher/server_files.h"

namespace hexad::launcher {

// Moves the servers of an earlier release out of cluster.json. It can be repeated after a crash.
absl::Status MigrateServers(LocalCluster& local);

// Migrates, then replaces the older of register and copy with the newer. Without a quorum it returns
// the copy. NOT_FOUND if neither exists.
absl::StatusOr<servers::SavedServer> SyncServer(LocalCluster& local, const std::string& volume);

// Stores `server` as its next generation.
absl::Status CommitServer(const LocalCluster& local, servers::SavedServer& server);

}  // namespace hexad::launcher
