// Makes the servers of a copied cluster directory start as clones do. A copy keeps its volumes'
// timelines, so the lineage cannot show it.
//
// In a copy (server_home.h), recipe/copy gets a new id, and the start script detaches data that lacks that id
// (scripts/steps.sh). Both files are per server and outside the volume, so that a mirror or an import that
// begins in a copy is no copy.
#pragma once

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "launcher/local_cluster.h"
#include "launcher/server_files.h"

namespace hexad::launcher {

// If the server came with a copy, this marks it, removes the port and options that a clone would not inherit,
// and calls `commit` to save `server`. It can be repeated after a crash. REQUIRES: the cluster is locked.
absl::Status LeaveOriginalDirectory(const LocalCluster& local, servers::SavedServer& server,
                                    absl::FunctionRef<absl::Status()> commit);

}  // namespace hexad::launcher
