// Every decision about a volume's role and term (docs/internals/replication.md). Pure: each function takes what
// the manifests say, and returns what one of them shall say.
//
//                switch, step 1              switch, step 2; or cloned for a fail back
//   [primary] ---------------------> [demoted] ------------------------------------> [mirror]
//       ^        or a higher term        |                                              |
//       +--------------------------------+----------------------------------------------+
//                                  promote; switch, step 3
#pragma once

#include <cstdint>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "quorum/sets/membership.h"

namespace hexad::mirror {

using quorum::Manifest;
using quorum::ReplicationState;

TimelineId FamilyOf(const Manifest& volume);

// --- replaying

enum class Resume : uint8_t {
  kContinue,   // the volume is at its last complete state
  kBacktrack,  // it has commits that were never published: go back, then continue
  kCopy,       // it needs an image
};
Resume HowToResume(const ReplicationState& state, Lsn vdl);
// Before the first page of an image is written.
ReplicationState WhileCopying(ReplicationState state, Lsn vdl);
// The commit `vdl` is a complete state. `has_partial`: some commit since the last one, on the head or
// on a branch, may be none.
ReplicationState Published(ReplicationState state, Lsn vdl, bool has_partial);
// May `source` overwrite `mirror`? FAILED_PRECONDITION says why not.
absl::Status CheckSource(const Manifest& mirror, const Manifest& source);

// --- changing roles

// Of a new mirror, or of an old one or a demoted volume that follows `source` from now on.
// REQUIRES: a demoted volume's last commit has a clone.
ReplicationState AsMirrorOf(ReplicationState state, const Manifest& source);
// A peer's term shows that `volume` must not be written any more.
bool IsSuperseded(const Manifest& volume, const Manifest& peer);
// `vdl`: the primary's last commit, which its demoter has fixed by opening it.
ReplicationState Demoted(const Manifest& primary, Lsn vdl, uint64_t term, TimelineId successor);
// REQUIRES: the volume's VDL is its last complete state.
ReplicationState Promoted(ReplicationState state, uint64_t term);

enum class SwitchStep : uint8_t {
  kDemote,    // 1. the primary gets term + 1 and names its successor
  kWait,      // for the mirror to replay the primary's last commit
  kHandOver,  // 2. the old primary becomes a mirror at that state; 3. the mirror becomes primary
  kDone,
};
// FAILED_PRECONDITION if the two cannot switch.
absl::StatusOr<SwitchStep> NextSwitchStep(const Manifest& mirror, const Manifest& primary);
// Step 2. `successor`: its position, whose pages equal the demoted volume's.
ReplicationState HandedOver(ReplicationState demoted, const quorum::LogPosition& successor);

}  // namespace hexad::mirror
