// `hexad serve` in a local cluster, whose ServerSite is the cluster's directory. There is one process
// per volume and candidate, and its loop never takes the cluster's lock, so no server delays another.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "launcher/local_cluster.h"
#include "servers/start_check.h"

namespace hexad::launcher {

struct SupervisorOptions {
  std::string volume = {};
  std::string candidate = kCompute;
  // Started by a command that has prepared the server's files. It exits instead of waiting if the
  // candidate already has a supervisor.
  bool detached = false;
  servers::StartCheck::Function check = {};
};

// Runs until it is interrupted, and then stops the server if it is responsible for it.
absl::Status Supervise(LocalCluster& local, const SupervisorOptions& options);

}  // namespace hexad::launcher
