// The options and the state of a writer lease (docs/internals/recovery.md).
#pragma once

#include <cstdint>

#include "quorum/base/instant.h"
#include "quorum/base/types.h"

namespace hexad::compute {

enum class LeaseRenewal : uint8_t {
  // For a writer that checks the lease for each read. Sends nothing while idle. Needs a read quorum.
  kOnDemand,
  // For a server that is stopped at the deadline. Needs a write quorum.
  kContinuous,
};

struct LeaseOptions {
  // A successor waits this long after the last renewal, and the holder uses 90% of it. A multiple of
  // 50 ms, up to 5 s. Zero: no lease.
  Duration length = {};
  LeaseRenewal renewal = LeaseRenewal::kOnDemand;
};

// hexad-compute's. A successor may wait this long, so it is short.
inline constexpr LeaseOptions kComputeLease{Duration::Millis(300), LeaseRenewal::kOnDemand};

struct LeaseState {
  EpochId epoch = {};     // the last one that this writer began; a return must name it
  Instant deadline = {};  // valid before this instant; never decreases until the lease ends
  bool ended = false;     // fenced, closed or returned: the deadline is zero from now on
  friend bool operator==(const LeaseState&, const LeaseState&) = default;
};

}  // namespace hexad::compute
