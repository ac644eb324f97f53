// Sends orders to several disks at once, and waits for their answers.
#pragma once

#include <utility>
#include <vector>

#include "compute/io/node_calls.h"

namespace hexad::compute {

using AddressedOrders = std::vector<std::pair<NodeId, DiskOrder>>;

// A status for each order; an error names the node.
std::vector<absl::Status> GiveOrders(NodeCalls& calls, const AddressedOrders& orders,
                                     Duration timeout);

}  // namespace hexad::compute
