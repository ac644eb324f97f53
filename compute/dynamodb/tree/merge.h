// Merges a tree's thin nodes, so that erased entries free their pages.
#pragma once

#include "absl/status/status.h"
#include "compute/dynamodb/tree/node.h"

namespace hexad::dynamodb {

// The last step's node has shrunk. The steps are of no use afterwards.
absl::Status MergeThinNodes(Pager& pager, TreeSteps& steps);

}  // namespace hexad::dynamodb
