#include "replication/follow/progress.h"

#include <algorithm>
#include <utility>

namespace hexad::follow {
namespace {

constexpr Duration kCheckNameAfter = Duration::Seconds(2);

}  // namespace

void ProgressTracker::Stored(const LogPosition& position) {
  progress_.position = position;
  // A writer's clock may be ahead, and must not hide a later lag.
  const CommitTime now = source_.WallClock();
  progress_.current_at = std::min(std::max(progress_.current_at, position.time), now);
}

absl::Status ProgressTracker::Update(const LogReader& reader, bool all_stored) {
  LogReader::State state = reader.state();
  const Instant now = source_.port().Now();
  if (all_stored && state.caught_up_at.has_value()) {
    const Duration age = now - *state.caught_up_at;
    progress_.current_at = CommitTime(source_.WallClock().value() - age.micros());
  }
  progress_.waiting_for = std::move(state.waiting_for);
  if (progress_.waiting_for.empty()) check_name_at_.reset();
  if (progress_.waiting_for.empty() || now < check_name_at_.value_or(now)) return absl::OkStatus();
  const bool has_waited = check_name_at_.has_value();
  check_name_at_ = now + kCheckNameAfter;
  if (!has_waited) return absl::OkStatus();
  // Any other error only repeats what the reader waits for.
  absl::Status found = FindTimeline(source_, volume_.name, volume_.timeline).status();
  return absl::IsNotFound(found) ? found : absl::OkStatus();
}

}  // namespace hexad::follow
