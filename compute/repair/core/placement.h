// The disks on which a new volume's first PG may be placed (quorum/sets/preferred_disks.h).
#pragma once

#include <vector>

#include "compute/repair/core/health.h"

namespace hexad::compute {

// An unreachable node is a candidate only if it holds a seat, because the voters know its disk.
std::vector<quorum::RosterNode> DisksForNewPg(const ClusterView& view, int copies);

}  // namespace hexad::compute
