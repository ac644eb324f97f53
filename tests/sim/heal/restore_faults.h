// Faults that put an earlier copy in the place of a data directory.
#pragma once

#include <functional>

#include "tests/sim/fault.h"

namespace hexad::sim {

class World;

// Copies the node's disk now, and restores it when the fault ends. With an odd draw, the node is
// stopped for the copy. Stamps miss a recent copy of a running node, and find others late if the
// node's peers are unreachable.
void RestoreNodeLater(World& world, const Fault& fault);

// Stops all nodes at one instant and gives each a copy of its synced data. The result starts them.
// Whatever a cluster does between such a backup and its restore leaves no trace, so it is left out.
std::function<void()> RestoreAllNodes(World& world);

}  // namespace hexad::sim
