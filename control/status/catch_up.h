// `hexad status --wait`: the gate between two steps of a rolling restart (docs/guides/upgrades.md).
#pragma once

#include <functional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "control/cluster.h"
#include "control/status/picture.h"
#include "process/wait.h"

namespace hexad::control {

// What keeps `node`, or every node if it is empty, from counting fully in all quorums: one phrase
// for each cause. A healthy copy has caught up and hears its writer, if there is one.
// REQUIRES: the picture is of a formed cluster.
std::vector<std::string> CatchUpObstacles(const ClusterStatus& cluster, const std::string& node);

// The same for the database servers on hosts that should run: each is up, and its other candidates
// stand by. A candidate that does not run is not listed, so `need_standby` names the volumes that
// must have one.
std::vector<std::string> ServerObstacles(const ClusterStatus& cluster,
                                         const std::set<std::string>& need_standby);

struct CatchUp {
  absl::Status status;  // DEADLINE_EXCEEDED names the obstacles
  bool formed = false;
};

// Looks until there is no obstacle, and at least once. Before the cluster is formed, a given `node`
// only has to respond, because an orchestrator may wait for that before it forms the cluster.
// Servers count only without a `node`. `add_servers` fills in their status.
CatchUp AwaitCatchUp(Cluster cluster, const std::string& node, process::Millis timeout,
                     const std::set<std::string>& need_standby,
                     const std::function<void(ClusterStatus&)>& add_servers);

}  // namespace hexad::control
