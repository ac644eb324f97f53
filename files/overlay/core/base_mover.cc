#include "files/overlay/core/base_mover.h"

#include "quorum/base/check.h"

namespace hexad::compute::overlay {

BaseMover::Action BaseMover::Next(Instant now) {
  if (now < deadline()) return Action::kNone;
  is_busy_ = true;
  const bool has_just_moved = now - moved_at_ < kHoldInterval * 2;
  if (action_ == Action::kHold)
    hold_due_ = now + (has_just_moved ? kBusyHoldInterval : kHoldInterval);
  return action_;
}

void BaseMover::Finish(Action done, Action next, Instant due) {
  INVARIANT(is_busy_ && action_ == done);
  is_busy_ = false;
  action_ = next;
  due_ = due;
}

void BaseMover::Held(const Candidate& candidate, Instant now) {
  // Crash recovery restores full-page images, so until it ends a page may be older than in the base.
  const bool is_safe = candidate.control.state == ServerState::kInProduction;
  const bool is_useful = candidate.has_new_checkpoint || now - moved_at_ >= kMaxBaseAge;
  if (!is_safe || !is_useful) return Finish(Action::kHold, Action::kHold, hold_due_);
  candidate_ = candidate;
  Finish(Action::kHold, Action::kEmitMessage, now);
}

void BaseMover::Emitted(WalLsn message, Instant now) {
  // The server that answered cannot have written this candidate.
  if (message <= candidate_.control.checkpoint) return Failed(now);
  message_ = message;
  Finish(Action::kEmitMessage, Action::kReadReplay, now);
}

void BaseMover::Replayed(WalLsn position, Instant now) {
  if (position >= message_) return Finish(Action::kReadReplay, Action::kMove, now);
  Finish(Action::kReadReplay, Action::kReadReplay, now + kReplayInterval);
}

void BaseMover::Moved(Instant now) {
  moved_at_ = now;
  Finish(Action::kMove, Action::kHold, hold_due_);
}

void BaseMover::Failed(Instant now) { Finish(action_, Action::kHold, now + kHoldInterval); }

}  // namespace hexad::compute::overlay
