// The only steps by which a membership changes (docs/internals/repair.md). Each gives the next epoch, whose
// quorums meet those of the epoch before.
//
//   stable --StartFilling--> filling --CountBoth--> dual --HandOver--> stable, with the new disk
//     ^                       |  ^                   |
//     |                       |  +---- Redirect -----+    (also from filling)
//     +------ TakeBack -------+----------------------+
//
// `leaving` is the index of the member whose place is at stake.
#pragma once

#include "absl/status/statusor.h"
#include "quorum/sets/membership.h"

namespace hexad::quorum {

// INVALID_ARGUMENT: the place is changing already, two others are, or the disk cannot join.
absl::StatusOr<Membership> StartFilling(Membership pg, int leaving, Member joining);
// Another disk joins instead, and starts from nothing. Errors as above. REQUIRES: pg.Leaving(leaving).
absl::StatusOr<Membership> Redirect(Membership pg, int leaving, Member joining);
// REQUIRES of these three: pg.Leaving(leaving); of HandOver also that both sets count.
Membership CountBoth(Membership pg, int leaving);
Membership HandOver(Membership pg, int leaving);
Membership TakeBack(Membership pg, int leaving);

// Whose answers tell a member all that it must hold: a read quorum of each set without that member.
// One that is no joining disk counts as absent from its sets.
QuorumExpr TellersOfTarget(Membership pg, int member);

}  // namespace hexad::quorum
