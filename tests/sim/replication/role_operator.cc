#include "tests/sim/replication/role_operator.h"

#include "quorum/base/marks.h"
#include "replication/core/roles.h"
#include "replication/mirror/role_changes.h"

namespace hexad::sim {
namespace {

std::string DescribeRole(const absl::StatusOr<quorum::Manifest>& volume) {
  if (!volume.ok()) return "unknown";
  const quorum::ReplicationState& state = volume->replication;
  return absl::StrCat(NameOf(state.role), " of term ", state.term,
                      state.copying ? ", copying" : "");
}

bool IsMirror(const absl::StatusOr<quorum::Manifest>& volume) {
  return volume.ok() && volume->replication.role == quorum::VolumeRole::kMirror;
}

}  // namespace

void RoleOperator::Run(Actor& actor) {
  while (actor.SleepUpTo(Duration::Millis(is_settling_ ? 200 : 900)) && !is_settled_) {
    Act(actor, actor.prng().Below(2));
  }
}

RoleOperator::Command RoleOperator::Choose(Prng& prng, const Seen& ours, const Seen& theirs) const {
  const bool may_promote = promotes_ && !is_settling_;
  if (absl::IsNotFound(ours.status())) return theirs.ok() ? Command::kStartMirror : Command::kWait;
  if (!ours.ok()) return Command::kWait;
  if (!theirs.ok()) return may_promote && prng.OneIn(2) ? Command::kPromote : Command::kWait;
  if (ours->replication.is_primary()) {
    return theirs->replication.is_primary() ? Command::kStartMirror : Command::kWait;
  }
  if (may_promote && prng.OneIn(4)) return Command::kPromote;
  if (mirror::NextSwitchStep(*ours, *theirs).ok()) return Command::kSwitch;
  if (theirs->replication.is_primary()) return Command::kStartMirror;
  return promotes_ && !mirror::NextSwitchStep(*theirs, *ours).ok() ? Command::kPromote
                                                                   : Command::kWait;
}

void RoleOperator::Act(Actor& actor, size_t side) {
  Command command = Command::kWait;
  const auto observe = [&](TimelineId timeline, const quorum::ReplicationState& state) {
    mirrored_.OnState(timeline, state);
    if (!state.is_primary()) return;
    command == Command::kPromote ? one_primary_.OnPromotion(timeline, state.term)
                                 : one_primary_.OnSwitch(timeline, state.term);
  };
  SimSite local({actor, *clusters_.at(side)}, observe);
  SimSite remote({actor, *clusters_.at(1 - side), /*is_far=*/true}, observe);
  const Seen ours = follow::Inspect(local, kMirroredVolume);
  const Seen theirs = follow::Inspect(remote, kMirroredVolume);
  command = Choose(actor.prng(), ours, theirs);
  if (command == Command::kWait) return;
  constexpr std::array kNames = {"", "starts a mirror", "switches", "promotes"};
  const std::string what =
      absl::StrCat(kNames.at(static_cast<size_t>(command)), " in region ", side, " (",
                   DescribeRole(ours), "; the other is ", DescribeRole(theirs), ")");
  actor.Say(what);
  const bool is_last = is_settling_;
  absl::Status status;
  if (command == Command::kStartMirror) {
    status = mirror::StartMirror(local, remote, kMirroredVolume).status();
  } else if (command == Command::kPromote) {
    status = mirror::Promote(local, kMirroredVolume).status();
    if (status.ok()) SOMETIMES(sim_mirror_is_promoted);
  } else {
    status = mirror::Switch(local, remote, kMirroredVolume, {.timeout = Duration::Seconds(4)});
    if (status.ok()) SOMETIMES(sim_switch_completes);
    if (status.ok() && !theirs->replication.is_primary()) SOMETIMES(sim_switch_is_resumed);
    // After a rival's promotion, a switch succeeds and leaves the other volume as it is.
    if (is_last && status.ok()) is_settled_ = IsMirror(follow::Inspect(remote, kMirroredVolume));
    if (status.ok()) primary_ = side;
  }
  if (actor.alive()) last_command_ = what + ": " + status.ToString();
  actor.Say("is done: " + status.ToString());
}

}  // namespace hexad::sim
