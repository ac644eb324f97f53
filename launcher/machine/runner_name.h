// The process that runs a local cluster's backups and mirrors (launcher/runner/runner.h).
#pragma once

#include <string>

#include "control/processes.h"

namespace hexad::launcher {

// Commands also take the alias, unless a volume or node has that name.
using control::kRunner;
inline constexpr char kRunnerAlias[] = "runner";

// The process that listens for servers with an endpoint (launcher/servers/endpoint/endpoint_process.h).
inline constexpr char kEndpoint[] = "serve:endpoint";
inline constexpr char kEndpointAlias[] = "endpoint";

// The runner's lock and scratch files. It exists once the cluster has had a job.
inline std::string RunnerFolder(const std::string& cluster_folder) {
  return cluster_folder + "/jobs";
}

}  // namespace hexad::launcher
