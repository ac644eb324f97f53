// Faults that leave a member with a missing, stalled or damaged copy, which gossip cannot repair.
#pragma once

#include <functional>

#include "tests/sim/fault.h"

namespace hexad::sim {

class World;

// Each returns the function that ends the fault, or nullptr if there is nothing to end.

// Kills the target zone, and meanwhile creates, clones, writes or drops a volume.
std::function<void()> ChangeVolumeDuringOutage(World& world, const Fault& fault);
// Kills the target node. Before it returns, its peers delete the log that they have all coalesced.
std::function<void()> LeaveBehindPeersLog(World& world, const Fault& fault);
// Damages the target node's log or pages in one PG.
std::function<void()> DamageSegment(World& world, const Fault& fault);

}  // namespace hexad::sim
