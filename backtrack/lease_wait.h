// Volume recovery's wait for the parent epoch's writer lease (docs/internals/recovery.md). It comes before the
// first Begin, so an epoch that has begun anywhere proves that its predecessors' leases have ended.
//
// The wait polls the members of the first PG that have promised. It ends once a write quorum has
// echoed no renewal for the length of the lease, or one member reports that the lease was returned.
#pragma once

#include <cstdint>
#include <vector>

#include "backtrack/opening.h"
#include "quorum/base/instant.h"
#include "quorum/messages.h"

namespace hexad::backtrack {

class LeaseWait {
 public:
  static constexpr Duration kPollInterval = Duration::Millis(25);

  LeaseWait() = default;  // nothing to wait for
  // `to` names the new epoch and the first PG. A writer does not wait for its own lease.
  LeaseWait(const OpeningOptions& options, EpochId parent, quorum::Envelope to,
            quorum::Membership first_pg);

  // True once the lease has ended. Otherwise polls `promised`, if a poll is due.
  bool Advance(quorum::MemberSet promised, Instant now, Opening::Effects& out);
  // Stops polling until the next Advance.
  void Suspend() { next_poll_ = Instant::Never(); }
  // Ignores responses to other polls. False if the member has promised a higher epoch.
  bool OnPolled(int member, const quorum::Polled& polled, Instant now);

  bool polling() const { return next_poll_ != Instant::Never(); }
  Instant NextDeadline() const { return next_poll_; }

 private:
  EpochId parent_;
  Duration length_;  // zero once the lease has ended
  quorum::Envelope to_;
  quorum::Membership first_pg_;
  uint64_t round_ = 0;
  std::vector<Instant> expires_at_;  // by member: when its last echo expires, at the latest
  Instant next_poll_ = Instant::Never();
};

}  // namespace hexad::backtrack
