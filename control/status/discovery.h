// Finds the cluster that the nodes of a cluster file belong to.
#pragma once

#include "control/cluster.h"

namespace hexad::control {

// Asks each node once, and takes the cluster that most of them name. Unlike Cluster::Open it cannot
// fail: if no responding node belongs to a cluster, the result's spec is not `formed`.
Cluster DiscoverCluster(ClusterSpec spec, Progress progress);

}  // namespace hexad::control
