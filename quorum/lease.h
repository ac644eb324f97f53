// The length of an epoch's writer lease is part of the epoch's id (docs/internals/recovery.md). Everything that
// stores or copies a history therefore keeps it, including nodes of older versions.
//
//   claimant:  0x1ea5 (16 bits) | length in units of 50 ms (8 bits) | random (40 bits)
//
// Any other claimant has no lease. If an older writer draws this pattern by chance, its successor
// waits once without need.
#pragma once

#include <cstdint>

#include "quorum/base/instant.h"
#include "quorum/base/types.h"

namespace hexad::quorum {

inline constexpr Duration kLeaseUnit = Duration::Millis(50);
inline constexpr Duration kMaxLeaseLength = Duration::Seconds(5);

// A multiple of kLeaseUnit up to kMaxLeaseLength. Zero means no lease.
bool IsValidLeaseLength(Duration length);
// REQUIRES: IsValidLeaseLength(lease_length).
uint64_t MakeClaimant(uint64_t entropy, Duration lease_length);
Duration LeaseLengthOf(EpochId epoch);

}  // namespace hexad::quorum
