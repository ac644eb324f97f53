// Gives a founder's disk its vote (docs/repair.md, "Registers"):
//
//   0. take a number from the register "healing";
//   1. the other voters promise that number's ballot floor for every register;
//   2. every register that they know is decided anew, as it is;
//   3. the disk gets the same floor, and votes.
//
// Blocking. It may stop anywhere; another process finishes it under the same number.
#pragma once

#include <memory>

#include "absl/status/status.h"
#include "compute/io/node_calls.h"
#include "compute/repair/core/health.h"

namespace hexad::compute {

// `voter.healing` is 0, or the number of a healing of this disk that has begun. UNAVAILABLE without
// enough voters. REQUIRES: `health` shows the disk, and was assessed before this call.
absl::Status HealVoter(const std::shared_ptr<NodeCalls>& calls, const ClusterHealth& health,
                       quorum::Voter voter);

}  // namespace hexad::compute
