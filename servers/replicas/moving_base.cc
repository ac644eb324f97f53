#include "servers/replicas/moving_base.h"

#include <chrono>

#include "process/status_macros.h"

namespace hexad::servers {
namespace {

constexpr Duration kOverlayPollTimeout = Duration::Seconds(5);
constexpr Duration kOverlayMoveTimeout = Duration::Seconds(1'800);

template <class Future>
bool HasReturned(const Future& call) {
  return call.valid() && call.wait_for(std::chrono::seconds(0)) == std::future_status::ready;
}

}  // namespace

bool MovingBase::ConfirmHistory() const {
  const auto status = client_.Check(kOverlayPollTimeout);
  return status.ok() && !status->backtracked;
}

// Without a quorum, or while the mount starts, the last status stays.
void MovingBase::PollStatus(ReplicaTime now) {
  if (HasReturned(check_)) {
    if (const auto status = check_.get(); status.ok()) {
      status_ = *status;
      base_taken_at_ = now - ReplicaTime(status->base_age.micros());
    }
  }
  if (check_.valid() || now < check_due_) return;
  check_due_ = now + process::Millis(status_ ? 1'000 : 100);
  check_ = std::async(std::launch::async, [this] { return client_.Check(kOverlayPollTimeout); });
}

absl::Status MovingBase::Move(Replication& replication, ReplicaTime now) {
  const Instant instant = Instant() + Duration::Micros(now.count());
  if (!mover_) mover_.emplace(instant);
  absl::Status done = HasReturned(call_) ? Complete(instant) : absl::OkStatus();
  while (done.ok()) {
    const Action action = mover_->Next(instant);
    if (action == Action::kNone) return done;
    done = Perform(action, replication, instant);
  }
  mover_->Failed(instant);
  return done;
}

absl::Status MovingBase::Perform(Action action, Replication& replication, Instant now) {
  using compute::overlay::WalLsn;
  if (action == Action::kEmitMessage) {
    const auto barrier = replication.Barrier();
    if (barrier.ok()) mover_->Emitted(WalLsn(barrier->offset), now);
    return barrier.status();
  }
  if (action == Action::kReadReplay) {
    const auto standby = replication.AskStandby();
    if (standby.ok()) mover_->Replayed(WalLsn(standby->position.offset), now);
    return standby.status();
  }
  calling_ = action;
  call_ = std::async(std::launch::async, [this, action, base = mover_->candidate().lsn,
                                          message = mover_->message()] {
    return action == Action::kHold ? client_.Hold(kOverlayPollTimeout)
                                   : client_.Move(base, message, kOverlayMoveTimeout);
  });
  return absl::OkStatus();
}

absl::Status MovingBase::Complete(Instant now) {
  ASSIGN_OR_RETURN(const auto status, call_.get());
  if (calling_ == Action::kMove) {
    mover_->Moved(now);
    check_due_ = {};
  } else if (status.candidate) {
    mover_->Held(*status.candidate, now);
  } else {
    return absl::InternalError("the mount held no snapshot");
  }
  return absl::OkStatus();
}

}  // namespace hexad::servers
