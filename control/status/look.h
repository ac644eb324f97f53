// Collects the status of a cluster from its nodes and computes.
#pragma once

#include <map>
#include <string>

#include "control/cluster.h"
#include "control/status/picture.h"
#include "process/wait.h"

namespace hexad::control {

struct NodeAnswers;

// A node whose disk is busy may take a second or two to respond.
inline constexpr process::Millis kLookTimeout{3'000};

struct CollectOptions {
  process::Millis patience = kLookTimeout;  // for each response
  NodeAnswers* kept = nullptr;              // a cache, for a caller that looks often
  // By volume, the writers other than a compute. The compute's view of such a volume is stale.
  std::map<std::string, std::string> known_writers = {};
  bool with_writers = true;  // false: only nodes are asked
};
// Database servers are left to the caller: see servers::AddServersOnHosts.
ClusterStatus CollectStatus(const Cluster& cluster, const CollectOptions& options = {});

}  // namespace hexad::control
