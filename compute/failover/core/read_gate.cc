#include "compute/failover/core/read_gate.h"

#include <algorithm>

#include "quorum/base/check.h"

namespace hexad::compute {
namespace {

constexpr int kSurveysPerMaxLag = 6;
constexpr Duration kSurveyRetryPause = Duration::Millis(500);

}  // namespace

ReadGate::ReadGate(Duration max_lag)
    : max_lag_(max_lag), survey_period_(max_lag / kSurveysPerMaxLag) {
  INVARIANT(max_lag > Duration());
}

bool ReadGate::WantsSurvey(uint64_t announcements, Instant now) const {
  return announcements > attempted_ || now >= next_survey_;
}

void ReadGate::Surveyed(SurveyStart start, std::optional<Position> found, Instant now) {
  INVARIANT(start.at <= now && start.announcements >= attempted_);
  attempted_ = start.announcements;
  next_survey_ = found ? start.at + survey_period_ : now + kSurveyRetryPause;
  if (!found) return;
  newest_ = Survey{start, *found};
  if (!unreached_) unreached_ = newest_;
}

void ReadGate::Observe(Position own, std::optional<Duration> lag, Instant now) {
  if (lag) caught_up_at_ = now + *lag * -1;
  if (!newest_) return;
  if (own.epoch >= newest_->found.epoch) honored_ = newest_->start.announcements;
  if (own >= newest_->found) {
    confirmed_at_ = newest_->start.at;
    unreached_.reset();
  } else if (unreached_ && own >= unreached_->found) {
    confirmed_at_ = unreached_->start.at;
    unreached_ = newest_;
  }
}

ReadGate::Verdict ReadGate::Check(uint64_t announcements, Instant now) const {
  const bool is_recent =
      confirmed_at_ && caught_up_at_ && now - std::min(*confirmed_at_, *caught_up_at_) <= max_lag_;
  if (!is_recent) return Verdict::kLagging;
  return honored_ >= announcements ? Verdict::kServing : Verdict::kAwaitsBacktrack;
}

// The age of a survey says nothing until the next one is overdue.
std::optional<Duration> ReadGate::Lag(Instant now) const {
  if (!confirmed_at_ || !caught_up_at_) return std::nullopt;
  const bool overdue = now - *confirmed_at_ > survey_period_ * 2;
  return now - (overdue ? std::min(*confirmed_at_, *caught_up_at_) : *caught_up_at_);
}

}  // namespace hexad::compute
