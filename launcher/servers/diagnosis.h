// Finds out why a server that responds to probes may still reject clients or commits. It logs in
// without the user's password and writes nothing. Supervisors do not use it, because a restart is no remedy.
#pragma once

#include <vector>

#include "launcher/cluster_dir.h"
#include "process/messages/explain.h"

namespace hexad::launcher {

struct ServerDiagnosis {
  std::vector<process::Problem> problems;
  std::vector<process::Problem> notes;
};

// Covers the servers that are up. Blocks for a few seconds on each one that does not respond.
ServerDiagnosis DiagnoseServers(const ClusterDir& dir);

}  // namespace hexad::launcher
