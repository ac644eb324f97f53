// The disks on which new PGs are placed: those that the nodes have now, added nodes included. Drained
// nodes are left out while the others are enough; a repair moves what lands on them.
#pragma once

#include <vector>

#include "compute/repair/core/health.h"

namespace hexad::compute {

// For a PG that is made now. Nodes that answer come first; silent founders count if those are too
// few, with the disk that votes for them.
std::vector<quorum::RosterNode> DisksForNewPg(const ClusterView& view, int copies);

// For VolumeCoreOptions::roster. An added node that has not reported gets incarnation 0: it is used
// only while it is connected.
std::vector<quorum::RosterNode> DisksForGrowth(const ClusterView& view, int copies);

}  // namespace hexad::compute
