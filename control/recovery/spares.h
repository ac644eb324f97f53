// Finds other nodes for the seats and places of nodes that cannot take them. Pure.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "control/recovery/plan.h"

namespace hexad::control {

// Moves the seat of each vacant node, and each new copy whose node is vacant or too small, to a
// running node of the same zone. Without one they stay. Returns a line about each node that takes over.
std::vector<std::string> AssignSpares(const std::map<NodeId, quorum::DiskReport>& reports,
                                      Plan& plan);

}  // namespace hexad::control
