// Which failures a cluster survives right now. `can_lose`, the guards of the subcommands and the
// simulator's checker all use these functions.
#pragma once

#include <cstdint>
#include <set>

#include "compute/repair/core/health.h"

namespace hexad::compute {

enum class Access : uint8_t { kRead, kWrite };

// Without these nodes, does every volume and every register still have a quorum?
bool Survives(const ClusterHealth& health, const std::set<NodeId>& lost, Access access);

struct Tolerance {
  int nodes = 0;    // any so many more; -1 if a quorum is already lost
  bool az = false;  // any one zone
};
Tolerance CanLose(const ClusterHealth& health, Access access);

}  // namespace hexad::compute
