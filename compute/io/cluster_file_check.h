// A replaced host that boots again has a cluster file in which its own nodes still hold their ids.
// Its repairer would move their segments back for ever, and its server would take over where no
// client looks. Neither breaks a quorum rule, so this check protects only availability.
#pragma once

#include "compute/io/cluster_nodes.h"

namespace hexad::compute {

inline constexpr char kOutdatedClusterFile[] =
    "this host's cluster file differs from that of most nodes. Install its new bundle with hexad "
    "join, or retire the host if it was replaced (docs/guides/deploy.md)";

// True if more than half of the nodes in our cluster file have another one. Blocks for up to 3 s.
bool IsClusterFileOutdated(const ClusterNodes& nodes);

}  // namespace hexad::compute
