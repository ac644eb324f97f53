#include "servers/start_check.h"

namespace hexad::servers {

bool StartCheck::HasResult() const {
  return result_.valid() && result_.wait_for(Time::zero()) == std::future_status::ready;
}

std::optional<absl::Status> StartCheck::Poll(Time now) {
  constexpr Time kAbandonedAfter{1'000};  // its result may be outdated
  if (!check_ || now < allowed_until_) return absl::OkStatus();
  if (!deadline_ || now > *deadline_ + kAbandonedAfter) {
    deadline_ = now + (now < failover_until_ ? kFailoverTimeout : kTimeout);
    if (!result_.valid() || HasResult()) {
      result_ = std::async(std::launch::async, check_, stop_.get_token());
    }
  }
  const bool has_result = HasResult();
  if (!has_result && now < *deadline_) return std::nullopt;
  deadline_.reset();
  absl::Status allowed = has_result ? result_.get() : absl::OkStatus();
  if (allowed.ok()) allowed_until_ = now + kRecent;
  return allowed;
}

void StartCheck::NoteRunning(Time now) {
  deadline_.reset();
  allowed_until_ = {};
  failover_until_ = now + kRecent;
}

}  // namespace hexad::servers
