// Tries new options on a local server before they are saved, so that an interrupted command can simply
// be repeated.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "launcher/local_cluster.h"
#include "launcher/server_files.h"

namespace hexad::launcher {

struct LocalOptionChange {
  std::vector<std::string> repeated;  // as in RunningOptions
  bool restarts = false;              // in any case
};

// True if the server has reloaded them, and `after` is committed. False if they need a start: the caller
// commits that. An error if they are invalid. REQUIRES: the cluster's lock.
absl::StatusOr<bool> TryLocalOptions(const LocalCluster& local, const control::ServerSpec& before,
                                     servers::SavedServer& after, const LocalOptionChange& change);

// The pid of the volume's mount, if its server responds to its supervisor; otherwise 0.
pid_t ServingMount(const ClusterDir& dir, const std::string& volume,
                   const control::ServerSpec& spec);

}  // namespace hexad::launcher
