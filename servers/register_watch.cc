#include "servers/register_watch.h"

#include <utility>

#include "servers/supervisor_core.h"
#include "servers/supervisor_times.h"

namespace hexad::servers {

RegisterWatch::RegisterWatch(control::ServerRegister source)
    : source_(std::move(source)), thread_([this] { Run(); }) {}

RegisterWatch::~RegisterWatch() {
  {
    const absl::MutexLock lock(&mutex_);
    stopping_ = true;
  }
  wake_.Signal();
  thread_.join();
}

control::ServerSpec RegisterWatch::latest() const {
  const absl::MutexLock lock(&mutex_);
  return latest_;
}

std::optional<absl::Status> RegisterWatch::last_read() const {
  const absl::MutexLock lock(&mutex_);
  return last_read_;
}

std::chrono::milliseconds RegisterWatch::asked_at() const {
  const absl::MutexLock lock(&mutex_);
  return asked_at_;
}

void RegisterWatch::Refresh() {
  const absl::MutexLock lock(&mutex_);
  is_due_ = true;
  wake_.Signal();
}

bool RegisterWatch::has_storage() const {
  constexpr std::chrono::milliseconds kValidFor{2'500};
  static_assert(kValidFor < SupervisorCore::kStallTimeout, "an outage must not look like a hang");
  const absl::MutexLock lock(&mutex_);
  return Clock::now() - responded_ < kValidFor;
}

void RegisterWatch::RequireWriteQuorum(bool required) {
  const absl::MutexLock lock(&mutex_);
  needs_ballot_ = required;
}

void RegisterWatch::Run() {
  for (bool by_ballot = false;;) {
    const Clock::time_point next = Clock::now() + std::chrono::seconds(1);
    const process::Millis asked_at = MonotonicMillis();
    const auto spec = by_ballot ? source_.ReadByBallot() : source_.Read();
    // The local copy stands in for an empty or damaged register, until a command rewrites that.
    const bool responded =
        spec.ok() || absl::IsNotFound(spec.status()) || absl::IsDataLoss(spec.status());
    const absl::MutexLock lock(&mutex_);
    if (spec.ok()) {
      latest_ = *spec;
      asked_at_ = asked_at;
    }
    if (absl::IsNotFound(spec.status())) latest_ = {};
    last_read_ = spec.status();
    if (responded && (by_ballot || !needs_ballot_)) responded_ = Clock::now();
    while (!stopping_ && !is_due_ && wake_.WaitUntil(&mutex_, next)) {
    }
    is_due_ = false;
    if (stopping_) return;
    by_ballot = needs_ballot_;
  }
}

}  // namespace hexad::servers
