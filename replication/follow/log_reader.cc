#include "replication/follow/log_reader.h"

namespace hexad::follow {

void LogReader::Step(const FollowerInput& input) {
  std::shared_ptr<compute::Event> arrived;
  {
    const absl::MutexLock lock(&mutex_);
    Follower::Effects sends;
    core_.Step(input, port_.Now(), sends);
    core_.CheckInvariants();
    Carry(std::move(sends), core_.NextDeadline());
    if (core_.has_event()) arrived = std::exchange(arrived_, nullptr);
  }
  Flush();
  if (arrived != nullptr) arrived->Set();
}

std::optional<Event> LogReader::Next(Instant deadline) {
  std::shared_ptr<compute::Event> arrived;
  {
    const absl::MutexLock lock(&mutex_);
    if (!core_.has_event()) arrived = arrived_ = port_.NewEvent();
  }
  if (arrived != nullptr && !arrived->WaitUntil(deadline)) return std::nullopt;
  std::optional<Event> event;
  {
    const absl::MutexLock lock(&mutex_);
    Follower::Effects sends;
    event = core_.TakeEvent(port_.Now(), sends);
    Carry(std::move(sends), core_.NextDeadline());
  }
  Flush();
  return event;
}

LogReader::State LogReader::state() const {
  const absl::MutexLock lock(&mutex_);
  return {core_.CaughtUpAt(), core_.Describe(), core_.buffered_bytes(), core_.IsAtEnd()};
}

}  // namespace hexad::follow
