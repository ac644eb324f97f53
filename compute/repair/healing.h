// Admits a disk to a seat (docs/internals/repair.md, "Registers"):
//
//   0. take a number from the register "healing", and announce it in "admission";
//   1. the other voters promise that number's ballot floor for every register;
//   2. every register that they know is decided anew, as it is, unless a write quorum of them has it;
//   3. the disk gets their floors and all voters that they knew, and votes.
//
// The seat has no vote from step 1 to step 3. Three concurrent moves would leave too few voters to
// finish any of them, so a healing begins only if it knows of the one that was announced before.
//
// Blocking. It may stop anywhere; another process finishes it under the same number.
#pragma once

#include <memory>

#include "absl/status/status.h"
#include "compute/io/node_calls.h"
#include "compute/repair/core/health.h"

namespace hexad::compute {

// `voter.healing` is 0, or the number of a healing of this disk that has begun. UNAVAILABLE without
// enough voters; ABORTED if another healing came first.
// REQUIRES: `health` shows the disk, and was assessed before this call.
absl::Status HealVoter(const std::shared_ptr<NodeCalls>& calls, const ClusterHealth& health,
                       quorum::Voter voter);

}  // namespace hexad::compute
