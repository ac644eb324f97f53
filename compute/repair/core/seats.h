// Who holds the seats of a cluster (docs/internals/repair.md, "Registers"). A seat is one vote for the
// registers. It keeps the id and the zone of its founder, whichever node holds it.
#pragma once

#include <set>

#include "compute/repair/core/health.h"

namespace hexad::compute {

// Sets `founder`, `seat` and `votes` of every node.
// REQUIRES: `health` has its founders and voters, and the state and disk of every node.
void AssessSeats(const ClusterView& view, ClusterHealth& health);

// How many acceptors the worst register has without the nodes `lost`. Compare it with
// RegisterWriteQuorum or RegisterReadQuorum of RegisterCopies(health.founders).
int AcceptorsLeft(const ClusterHealth& health, const std::set<NodeId>& lost = {});

// The disk that holds a seat, or is being admitted to it. Its node may be down, or missing from the
// cluster file. REQUIRES: `seat` is the id of a founder.
quorum::Voter HolderOf(const ClusterHealth& health, const NodeId& seat);

}  // namespace hexad::compute
