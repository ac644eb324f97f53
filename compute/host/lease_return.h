// Returns a writer lease on new streams, since its holder may be fenced or dead.
#pragma once

#include <memory>

#include "absl/status/status.h"
#include "compute/engine.h"
#include "compute/io/cluster_nodes.h"

namespace hexad::compute {

// Blocks until a read quorum of the first PG has responded; UNAVAILABLE after the timeout.
absl::Status SendLeaseReturn(const std::shared_ptr<const ClusterNodes>& nodes,
                             const VolumeEntry& volume, EpochId epoch, Duration timeout);

}  // namespace hexad::compute
