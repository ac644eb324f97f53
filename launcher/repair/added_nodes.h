// Nodes that come and go after a cluster was formed. They take over segments and seats.
// Running processes learn of them from their cluster files.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "compute/repair/repairer.h"
#include "launcher/launcher.h"

namespace hexad::launcher {

// The record of the new node, with free ports. Wrong usage for a malformed id; refused for an id in
// use, an AZ that the cluster does not have, or one node too many.
absl::StatusOr<NodeRecord> PlanNode(const Launcher& launcher, const std::string& id,
                                    const std::string& az);

// Starts the node, and makes it join. If that fails, the cluster is as before. REQUIRES: the lock.
absl::Status AddNode(Launcher& launcher, const NodeRecord& node);

// Refused for a node that holds a seat, or that is or may be a member of a PG.
absl::Status CheckRemovable(const compute::RepairState& now, const NodeRecord& node);

// Stops the node, deletes its folder, and forgets it. REQUIRES: the lock.
absl::Status RemoveNode(Launcher& launcher, const std::string& id);

}  // namespace hexad::launcher
