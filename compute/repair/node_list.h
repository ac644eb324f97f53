// The host's response to a growing volume (quorum/writer/growth.h).
#pragma once

#include <cstddef>
#include <memory>

#include "compute/io/node_calls.h"
#include "quorum/writer/growth.h"

namespace hexad::compute {

// The nodes that the cluster file lists now, with the operator's commands. Blocks for 300 ms at most.
// If the commands cannot be read, no node counts as drained: commits must not depend on the
// registers, and a repair moves a PG off a drained node.
quorum::NodesListed ListNodes(const std::shared_ptr<NodeCalls>& calls, size_t copies);

}  // namespace hexad::compute
