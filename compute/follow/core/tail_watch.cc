#include "compute/follow/core/tail_watch.h"

#include <algorithm>

#include "quorum/base/check.h"

namespace hexad::follow {

void TailWatch::OnLog(Lsn last, Instant now) {
  if (last <= vdl_) return;
  highest_ = std::max(highest_, last);
  if (!is_complete()) return;
  state_ = State::kUnchecked;
  since_ = complete_until_ = now;
}

void TailWatch::OnVdl(Lsn vdl, Instant now) {
  if (vdl <= vdl_) return;
  vdl_ = vdl;
  state_ = highest_ > vdl_ ? State::kUnchecked : State::kNone;
  since_ = complete_until_ = now;
}

void TailWatch::OnSurvey(const backtrack::OpenedReadOnly& snapshot, bool epoch_is_new,
                         Instant now) {
  if (epoch_is_new) *this = TailWatch();
  vdl_ = std::max(vdl_, snapshot.read_point);
  highest_ = std::max(highest_, snapshot.unconfirmed_to);
  since_ = now;
  if (snapshot.has_writer) {
    // The writer has announced what it had acknowledged when it was last heard.
    const Duration age = snapshot.unconfirmed_to > vdl_ ? backtrack::kWriterSilence : Duration();
    complete_until_ = std::max(complete_until_, now + age * -1);
    state_ = highest_ > vdl_ ? State::kWriterHeard : State::kNone;
  } else if (snapshot.unconfirmed_to > vdl_) {
    state_ = State::kInDoubt;
  } else {
    state_ = highest_ > vdl_ ? State::kRuledOut : State::kNone;
  }
  INVARIANT(state_ == State::kNone || highest_ > vdl_);
}

Instant TailWatch::survey_at() const {
  if (state_ == State::kNone) return Instant::Never();
  return since_ + (state_ == State::kRuledOut ? kRecheck : kGrace);
}

}  // namespace hexad::follow
