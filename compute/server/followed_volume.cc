#include "compute/server/followed_volume.h"

#include <algorithm>
#include <chrono>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "compute/core/user_error.h"
#include "process/baton.h"

namespace hexad::compute {
namespace {

constexpr Duration kSurveyTimeout = Duration::Seconds(3);
constexpr Duration kCatchUpWait = Duration::Seconds(5);
constexpr std::chrono::milliseconds kCatchUpPoll{2};

ReadGate::Position GatePositionOf(const VolumeStatus& status) {
  return {status.history.has_value() ? status.history->path.epoch() : EpochId(), status.vdl};
}

// A read-only open polls a read quorum, which intersects the write quorum of every backtrack.
absl::StatusOr<ReadGate::Position> SurveyQuorum(Cluster& cluster, const quorum::Manifest& volume) {
  const auto seen = cluster.Open(volume.name, OpenOptions::ForInspection(kSurveyTimeout));
  if (!seen.ok()) return seen.status();
  const VolumeStatus status = (*seen)->Status();
  if (status.manifest.timeline == volume.timeline) return GatePositionOf(status);
  return absl::NotFoundError("another volume has its name");
}

}  // namespace

FollowedVolume::FollowedVolume(Cluster& cluster, process::BacktrackFile& backtracks,
                               std::shared_ptr<Volume> volume, Duration max_lag)
    : cluster_(cluster),
      backtracks_(backtracks),
      volume_(std::move(volume)),
      opened_(volume_->Status().manifest),
      max_lag_(max_lag),
      gate_(max_lag) {}

void FollowedVolume::Observe() {
  const Instant now = LeaseClockNow();
  const VolumeStatus status = volume_->Status();
  gate_.Observe(GatePositionOf(status), status.following.value_or(FollowStatus()).lag, now);
}

absl::Status FollowedVolume::Refusal(ReadGate::Verdict verdict) const {
  std::string why = "has not yet confirmed that it has seen the last backtrack";
  if (verdict == ReadGate::Verdict::kLagging) {
    why =
        gate_.Lag(LeaseClockNow()).has_value()
            ? absl::StrCat("lags by more than ", static_cast<double>(max_lag_.millis()) / 1e3, " s")
            : "has not caught up yet";
  }
  return MakeUserError(
      UserError::kRetry,
      absl::StrCat("this replica of ", opened_.name, " ", why,
                   last_survey_.ok() ? "" : ", and reaches no read quorum of storage nodes",
                   "; use another replica or the writer"));
}

absl::Status FollowedVolume::Check() {
  const auto announcements = backtracks_.Count();
  if (!announcements.ok()) return absl::InternalError(announcements.status().message());
  const absl::MutexLock lock(&mutex_);
  if (absl::IsNotFound(last_survey_)) {
    return absl::NotFoundError(absl::StrCat("volume ", opened_.name, " was dropped"));
  }
  const Instant now = LeaseClockNow();
  if (gate_.Check(*announcements, now) != ReadGate::Verdict::kServing) Observe();
  const ReadGate::Verdict verdict = gate_.Check(*announcements, now);
  const bool serves = verdict == ReadGate::Verdict::kServing;
  wait_until_ = serves ? Instant::Never() : std::min(wait_until_, now + kCatchUpWait);
  return serves ? absl::OkStatus() : Refusal(verdict);
}

bool FollowedVolume::IsWorthWaiting() {
  const absl::MutexLock lock(&mutex_);
  return LeaseClockNow() < wait_until_;
}

void FollowedVolume::SurveyIfDue() {
  const absl::MutexLock one_at_a_time(&surveying_);
  const auto announcements = backtracks_.Count();
  if (!announcements.ok()) return;  // Check reports it
  const ReadGate::SurveyStart start{*announcements, LeaseClockNow()};
  {
    const absl::MutexLock lock(&mutex_);
    Observe();
    if (absl::IsNotFound(last_survey_) || !gate_.WantsSurvey(start.announcements, start.at)) return;
  }
  const auto found = SurveyQuorum(cluster_, opened_);
  const absl::MutexLock lock(&mutex_);
  last_survey_ = found.status();
  gate_.Surveyed(start, found.ok() ? std::optional(*found) : std::nullopt, LeaseClockNow());
  Observe();
}

absl::Status FollowedVolume::Admit() {
  for (;;) {
    absl::Status admitted = Check();
    if (UserErrorOf(admitted) != UserError::kRetry || !IsWorthWaiting()) return admitted;
    process::PassBaton();
    SurveyIfDue();
    std::this_thread::sleep_for(kCatchUpPoll);
  }
}

std::optional<Duration> FollowedVolume::Lag() {
  const absl::MutexLock lock(&mutex_);
  Observe();
  return gate_.Lag(LeaseClockNow());
}

}  // namespace hexad::compute
