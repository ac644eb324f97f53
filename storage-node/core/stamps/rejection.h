// How a quarantined node responds to each kind of request.
#pragma once

#include <optional>

#include "absl/status/status.h"
#include "storage-node/core/node_messages.h"

namespace hexad::storage_node {

// Empty for inputs that it still handles: completions of its own work, and what `hexad recover`
// needs to use its data.
std::optional<NodeEffect> RejectionOf(const NodeInput& input, const absl::Status& reason);

}  // namespace hexad::storage_node
