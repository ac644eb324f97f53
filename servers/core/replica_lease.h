// Decides whether a database server's replica on a host may exchange bytes with clients.
//
// A replica belongs to one generation of the server's register. Each quorum read that still finds
// it renews the lease, counted from before the read. A backtrack registers a new generation when it
// is done, and then waits for WaitAfterChange(). By then no older replica serves, even one that is cut
// off or paused.
#pragma once

#include <cstdint>

#include "quorum/base/instant.h"

namespace hexad::endpoint {

class ReplicaLease {
 public:
  static constexpr Duration kLength = Duration::Seconds(4);
  // Allows for clocks that run up to 5% fast or slow.
  static Duration WaitAfterChange();

  // REQUIRES: generation > 0.
  explicit ReplicaLease(uint64_t generation);

  void NoteRead(uint64_t generation, Instant asked_at, Instant now);
  bool Holds(Instant now) const { return now < deadline_; }

 private:
  uint64_t generation_;
  Instant deadline_;
};

}  // namespace hexad::endpoint
