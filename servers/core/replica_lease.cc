#include "servers/core/replica_lease.h"

#include <algorithm>

#include "quorum/base/check.h"

namespace hexad::endpoint {

Duration ReplicaLease::WaitAfterChange() { return kLength + kLength / 8; }

ReplicaLease::ReplicaLease(uint64_t generation) : generation_(generation) {
  INVARIANT(generation > 0);
}

void ReplicaLease::NoteRead(uint64_t generation, Instant asked_at, Instant now) {
  INVARIANT(asked_at <= now);
  if (generation == generation_) deadline_ = std::max(deadline_, asked_at + kLength);
}

}  // namespace hexad::endpoint
