// Whom the making of a clone asks what, and who has answered (clone.h).
#include <algorithm>

#include "absl/strings/str_cat.h"
#include "backtrack/clone.h"
#include "quorum/base/check.h"

namespace hexad::backtrack {

bool Clone::Concerns(const Pg& pg) const {
  return phase_ != Phase::kPinning || pgs_.IndexOf(pg) == 0;
}

bool Clone::HasAnswered(const Member& member) const {
  switch (phase_) {
    case Phase::kPolling:
    case Phase::kPollingAgain:
      return member.polled.has_value();
    case Phase::kLocating:
      return member.found.has_value();
    case Phase::kPinning:
    case Phase::kInstalling:
      return member.made || member.refused;
    case Phase::kIdle:
    case Phase::kConfirming:
    case Phase::kDone:
      return true;
  }
  return true;
}

quorum::SegmentRequest Clone::NextFor(const Pg& pg, const Member& member) const {
  quorum::Envelope to{parent_.timeline, pg.membership.pg, EpochId::Root(), pg.membership.epoch};
  if (clone_.has_value()) {
    to.timeline = options_.timeline;
    quorum::CreateTimeline create{to, pg.root, std::nullopt, options_.ignore_retention};
    if (pgs_.IndexOf(pg) == 0) create.manifest = clone_;
    return create;
  }
  if (phase_ != Phase::kLocating || !member.polled.has_value()) {
    quorum::Poll poll{to, poll_round_};
    poll.list_above_vdl = phase_ == Phase::kPolling && confirms_newest();
    return poll;
  }
  // Nothing here depends on who is promised what: it only must not be a stranger's epoch.
  to.epoch = member.polled->from.epoch;
  return quorum::FindCommit{to, pg.history, *vdl_, search_.question()};
}

Instant Clone::NextDeadline() const {
  if (phase_ == Phase::kIdle || phase_ == Phase::kDone) return Instant::Never();
  const Instant next = phase_ == Phase::kConfirming ? newest_->next_poll() : pgs_.NextDeadline();
  return std::min(started_at_ + options_.give_up_after, next);
}

void Clone::CheckInvariants() const {
  INVARIANT(out_ == nullptr);
  for (const Pg& pg : pgs_) {
    INVARIANT(pg.members.size() == pg.membership.members.size());
    if (phase_ != Phase::kPinning && phase_ != Phase::kInstalling) continue;
    INVARIANT(clone_.has_value() && clone_->pgs.size() == pgs_.size());
    INVARIANT(pg.root.path == pgs_.front().root.path);
    INVARIANT(pg.root.path.fork_lsn() == forked_at_.lsn);
  }
}

std::string Clone::Describe() const {
  static constexpr const char* kNames[] = {"not started",
                                           "polling",
                                           "polling again",
                                           "confirming the last commit",
                                           "looking for the commit",
                                           "pinning",
                                           "installing",
                                           "done"};
  return kNames[static_cast<int>(phase_)] +
         pgs_.Describe(
             /*writing=*/true, [this](const Member& member) { return HasAnswered(member); },
             [this](const Pg& pg) { return Concerns(pg); });
}

}  // namespace hexad::backtrack
