// Waits for the outcome of a start. It needs no lock.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "launcher/local_cluster.h"

namespace hexad::launcher {

// Returns once the latest generation of the server accepts a client, and says where. Otherwise it
// returns the reason that a supervisor reports. `earlier` is the mount from before the command, if any.
absl::Status AwaitServer(const LocalCluster& local, const std::string& volume, pid_t earlier = 0);

}  // namespace hexad::launcher
