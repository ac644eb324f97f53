#include "replication/core/roles.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "quorum/base/check.h"

namespace hexad::mirror {
namespace {

using quorum::VolumeRole;

bool IsHandingOver(const Manifest& from, const Manifest& to) {
  return !from.replication.is_primary() && from.replication.successor == to.timeline &&
         from.replication.term == to.replication.term + 1;
}

bool AreRelated(const Manifest& a, const Manifest& b) {
  return a.timeline != b.timeline && FamilyOf(a) == FamilyOf(b) && a.page_size == b.page_size;
}

}  // namespace

TimelineId FamilyOf(const Manifest& volume) {
  return volume.replication.family == TimelineId() ? volume.timeline : volume.replication.family;
}

Resume HowToResume(const ReplicationState& state, Lsn vdl) {
  INVARIANT(!state.is_primary());
  if (state.copying || !state.source.has_value() || vdl < state.complete_to) return Resume::kCopy;
  return vdl == state.complete_to ? Resume::kContinue : Resume::kBacktrack;
}

ReplicationState WhileCopying(ReplicationState state, Lsn vdl) {
  INVARIANT(state.role == VolumeRole::kMirror || state.role == VolumeRole::kRestoring);
  state.copying = true;
  state.successor = TimelineId();
  // A restore never returns to an earlier state, so it need not retain one.
  if (vdl < state.complete_to || state.role == VolumeRole::kRestoring) {
    state.complete_from = state.complete_to = Lsn::None();
    state.source.reset();
  }
  return state;
}

ReplicationState Published(ReplicationState state, Lsn vdl, bool has_partial) {
  INVARIANT(!state.is_primary());
  INVARIANT(!vdl.IsNone() && vdl >= state.complete_to);
  if (has_partial || state.complete_to.IsNone()) state.complete_from = vdl;
  state.complete_to = vdl;
  state.copying = false;
  return state;
}

absl::Status CheckSource(const Manifest& mirror, const Manifest& source) {
  const auto refuse = [&](const auto&... why) {
    return absl::FailedPreconditionError(absl::StrCat("volume ", mirror.name, why...));
  };
  const ReplicationState& theirs = source.replication;
  if (mirror.timeline == source.timeline) return refuse(" cannot follow itself");
  if (!AreRelated(mirror, source)) return refuse(" of the other cluster is an unrelated volume");
  if (IsHandingOver(source, mirror)) return absl::OkStatus();
  if (!theirs.is_primary()) {
    return refuse(" of the other cluster is not the primary; its role is ", NameOf(theirs.role));
  }
  if (theirs.term >= mirror.replication.term) return absl::OkStatus();
  return refuse(" of the other cluster is an outdated primary: its term is ", theirs.term,
                ", and this one's is ", mirror.replication.term);
}

ReplicationState AsMirrorOf(ReplicationState state, const Manifest& source) {
  INVARIANT(state.role == VolumeRole::kMirror || state.role == VolumeRole::kDemoted);
  INVARIANT(source.replication.is_primary() && source.replication.term >= state.term);
  state.role = VolumeRole::kMirror;
  state.term = source.replication.term;
  state.family = FamilyOf(source);
  state.successor = TimelineId();
  return state;
}

// Two mirrors can be promoted to one term. Then the timeline decides.
bool IsSuperseded(const Manifest& volume, const Manifest& peer) {
  if (!volume.replication.is_primary() || !AreRelated(volume, peer)) return false;
  if (peer.replication.term != volume.replication.term) {
    return peer.replication.term > volume.replication.term;
  }
  return peer.replication.is_primary() && peer.timeline > volume.timeline;
}

ReplicationState Demoted(const Manifest& primary, Lsn vdl, uint64_t term, TimelineId successor) {
  ReplicationState state = primary.replication;
  INVARIANT(state.is_primary() && term >= state.term && !vdl.IsNone());
  state.role = VolumeRole::kDemoted;
  state.term = term;
  state.family = FamilyOf(primary);
  state.successor = successor;
  state.complete_from = std::min(state.complete_from, vdl);
  state.complete_to = vdl;
  state.source.reset();
  return state;
}

ReplicationState Promoted(ReplicationState state, uint64_t term) {
  INVARIANT(!state.is_primary() && !state.complete_to.IsNone() && !state.copying);
  INVARIANT(term > state.term || state.role == VolumeRole::kRestoring);
  // Nobody may see the states through which a restore has passed.
  if (state.role == VolumeRole::kRestoring) state.complete_from = state.complete_to;
  state.role = VolumeRole::kPrimary;
  state.term = term;
  state.successor = TimelineId();
  state.complete_to = Lsn::Max();
  state.source.reset();
  // Only a state that is not the default reaches an opening's first poll.
  INVARIANT(!state.is_default());
  return state;
}

absl::StatusOr<SwitchStep> NextSwitchStep(const Manifest& mirror, const Manifest& primary) {
  const ReplicationState& ours = mirror.replication;
  if (ours.is_primary()) return SwitchStep::kDone;
  if (ours.role != VolumeRole::kMirror) {
    return absl::FailedPreconditionError(
        absl::StrCat("volume ", mirror.name, " is not a mirror; its role is ", NameOf(ours.role)));
  }
  if (absl::Status status = CheckSource(mirror, primary); !status.ok()) return status;
  const bool follows =
      ours.source.has_value() && ours.source->timeline == primary.timeline && !ours.copying;
  if (primary.replication.is_primary()) {
    const bool is_ready = follows && ours.term == primary.replication.term;
    return is_ready ? SwitchStep::kDemote : SwitchStep::kWait;
  }
  const bool has_all = follows && ours.source->lsn == primary.replication.complete_to;
  return has_all ? SwitchStep::kHandOver : SwitchStep::kWait;
}

ReplicationState HandedOver(ReplicationState demoted, const quorum::LogPosition& successor) {
  INVARIANT(!demoted.is_primary() && demoted.successor == successor.timeline);
  demoted.role = VolumeRole::kMirror;
  demoted.source = successor;
  return demoted;
}

}  // namespace hexad::mirror
