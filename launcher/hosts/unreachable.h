// Explains why nodes and computes on hosts do not respond.
#pragma once

#include <vector>

#include "launcher/local_cluster.h"
#include "process/messages/explain.h"

namespace hexad::launcher {

// One story for each of `processes`, from a new connection to it. All are tried at once, which takes a
// few seconds at most, plus the name lookups.
std::vector<process::Problem> ExplainUnreachable(const LocalCluster& local,
                                                 const ProcessNames& processes);

}  // namespace hexad::launcher
