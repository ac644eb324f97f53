#include "compute/failover/core/failover.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "backtrack/live_writer.h"
#include "quorum/base/check.h"

namespace hexad::compute {
namespace {

// Segments may learn of a writer's death a moment after the standby does.
constexpr Duration kMinTakeoverBackoff = Duration::Millis(10);
constexpr Duration kMaxTakeoverBackoff = Duration::Millis(250);
// While the writer responds, a standby waits in its long poll instead of backing off. Otherwise it
// would miss volumes that the writer opens or closes just before it dies.
constexpr Duration kWatchAgain = Duration::Millis(1);
// When nodes come back, a live writer gets this long to reach them before a standby tries.
constexpr Duration kTimeToRecover = Duration::Seconds(2);
constexpr Duration kHealthCheckInterval = Duration::Millis(500);
constexpr Duration kHeartbeatsMissed = Duration::Millis(2500);
constexpr Duration kCommitStuck = Duration::Millis(1500);

}  // namespace

Failover::Failover(Options options)
    : options_(std::move(options)), standby_(options_.standby), backoff_(kMinTakeoverBackoff) {}

void Failover::Step(const Input& input, Instant now, Effects& out) {
  INVARIANT(now >= now_);
  now_ = now;
  out_ = &out;
  std::visit([this](const auto& event) { On(event); }, input);
  out_ = nullptr;
}

void Failover::CheckInvariants() const {
  INVARIANT(report_.taking_over == (state_ == State::kTakingOver));
  INVARIANT(state_ != State::kChecking || cursor_ < inherited_.size());
  INVARIANT(!writer_responds_ || !writer_.empty());
  INVARIANT(standby_ || (writer_.empty() && inherited_.empty() && !report_.taking_over));
}

void Failover::Issue(State state, Request request) {
  INVARIANT(!out_->request.has_value());
  state_ = state;
  out_->request.emplace(std::move(request));
}

void Failover::Sleep(Duration duration) {
  state_ = State::kIdle;
  wake_at_ = now_ + duration;
}

void Failover::LogOnce(const std::string& line) {
  if (std::exchange(last_logged_, line) != line) out_->log.push_back(line);
}

void Failover::On(const Tick&) {
  if (now_ < NextDeadline()) return;
  if (!standby_) return Issue(State::kSampling, SampleVolumes{});
  if (!std::exchange(writer_responds_, false)) return Issue(State::kAsking, AskPeers{});
  Issue(State::kWatching, WatchWriter{writer_, writer_changes_});
}

void Failover::Follow(const std::string& id, const PeerRole& role) {
  INVARIANT(standby_ && !role.standby);
  writer_ = id;
  writer_responds_ = true;
  writer_changes_ = role.changes;
  inherited_ = role.volumes;
  std::erase_if(inherited_, [](const ServedVolume& volume) { return volume.fenced; });
  report_.followed = inherited_;
  if (!options_.volumes.empty()) {  // the cluster's default volume opens first
    const auto first = std::ranges::find(inherited_, options_.volumes.front(), &ServedVolume::name);
    std::rotate(inherited_.begin(), first, inherited_.end());
  }
  if (!role.healthy) return;
  unhealthy_since_.reset();
  failed_.clear();
  backoff_ = kMinTakeoverBackoff;
  report_.reaches_nodes = true;  // until a request to them fails
  LogOnce(absl::StrCat(options_.id, " is a standby of ", id));
}

void Failover::On(const WriterWatched& watched) {
  INVARIANT(state_ == State::kWatching);
  if (watched.role.has_value() && !watched.role->standby) {
    Follow(writer_, *watched.role);
    if (watched.role->healthy) return Sleep(Duration());
  }
  Issue(State::kAsking, AskPeers{});
}

void Failover::On(const PeersAsked& asked) {
  INVARIANT(state_ == State::kAsking);
  if (!standby_) return StepDownIfReplaced(asked.roles);
  for (const auto& [id, role] : asked.roles) {
    if (role.standby || !(role.healthy || writer_.empty() || id == writer_)) continue;
    Follow(id, role);
    if (role.healthy) return Sleep(Duration());
  }
  if (inherited_.empty()) {
    if (writer_responds_) return Sleep(kWatchAgain);
    for (const std::string& name : options_.volumes) inherited_.push_back({name});
  }
  yields_ = YieldsTo(options_.id, asked.roles);
  cursor_ = 0;
  found_.reset();
  CheckNextVolume();
}

// A volume that cannot open must not keep the others closed. But all standbys should compete for the
// same volume, so a second pass checks those before it again: their nodes may have come back.
void Failover::CheckNextVolume() {
  const size_t end = found_.value_or(inherited_.size());
  while (cursor_ < end && failed_.contains(inherited_[cursor_].name)) ++cursor_;
  if (cursor_ < end) return Issue(State::kChecking, CheckVolume{inherited_[cursor_]});
  if (found_.has_value() || inherited_.empty()) return TakeOverFrom(end);
  failed_.clear();
  report_.reaches_nodes = false;
  unhealthy_since_.reset();
  LogOnce("no writer is healthy, and too few nodes respond to take over");
  Sleep(writer_responds_ ? kWatchAgain : kMaxTakeoverBackoff);
}

void Failover::On(const VolumeChecked& checked) {
  INVARIANT(state_ == State::kChecking);
  if (checked.status.ok()) {
    if (found_.has_value()) return TakeOverFrom(cursor_);
    found_ = cursor_;
    cursor_ = 0;
  } else if (absl::IsNotFound(checked.status) || absl::IsFailedPrecondition(checked.status)) {
    LogOnce(absl::StrCat("not taken over: ", checked.status.message()));
    inherited_.erase(inherited_.begin() + static_cast<ptrdiff_t>(cursor_));
    if (found_.has_value()) --*found_;
  } else {
    ++cursor_;
  }
  CheckNextVolume();
}

void Failover::TakeOverFrom(size_t first) {
  INVARIANT(first == 0 || first < inherited_.size());
  report_.reaches_nodes = true;
  if (!unhealthy_since_.has_value()) unhealthy_since_ = now_;
  const bool may_recover = writer_responds_ && now_ - *unhealthy_since_ < kTimeToRecover;
  if (may_recover || yields_) return BackOff();
  cursor_ = first;
  takeover_began_ = now_;
  report_.taking_over = true;
  report_.healthy_until = Instant::Never();  // until its first health check as the writer
  std::vector<ServedVolume> volumes = inherited_;
  std::rotate(volumes.begin(), volumes.begin() + static_cast<ptrdiff_t>(first), volumes.end());
  Issue(State::kTakingOver, TakeOver{std::move(volumes)});
}

void Failover::BackOff() {
  if (writer_responds_) return Sleep(kWatchAgain);
  Sleep(backoff_);
  backoff_ = std::min(backoff_ * 2, kMaxTakeoverBackoff);
}

void Failover::On(const TakeoverEnded& ended) {
  INVARIANT(state_ == State::kTakingOver);
  report_.taking_over = false;
  if (!ended.status.ok()) {
    // Trying another volume of a live writer could split the volumes between two writers.
    const bool held = backtrack::IsLiveWriter(ended.status);
    if (held || inherited_.size() <= 1) {
      failed_.clear();
    } else {
      failed_.insert(inherited_[cursor_].name);
    }
    INVARIANT(!held || cursor_ < inherited_.size());
    LogOnce(held ? "no takeover yet: another writer holds volume " + inherited_[cursor_].name
                 : absl::StrCat("no takeover yet: ", ended.status.message()));
    return BackOff();
  }
  LogOnce(absl::StrCat(options_.id, " is the writer now", writer_.empty() ? "" : ", after ",
                       writer_, ": it took over ", inherited_.size(), " volume(s), the first in ",
                       (now_ - takeover_began_).millis(), " ms"));
  standby_ = false;
  progress_ = Progress();
  received_at_ = durable_at_ = now_;
  writer_.clear();
  writer_responds_ = false;
  unhealthy_since_.reset();
  inherited_.clear();
  failed_.clear();
  Sleep(kMinTakeoverBackoff);
}

void Failover::On(const VolumesSampled& sampled) {
  INVARIANT(state_ == State::kSampling);
  own_ = sampled.volumes;
  report_.healthy_until = Instant();
  if (sampled.progress.has_value()) {
    const Progress before = std::exchange(progress_, *sampled.progress);
    if (progress_.received != before.received) received_at_ = now_;
    if (progress_.vdl != before.vdl || progress_.last_issued <= progress_.vdl) durable_at_ = now_;
    report_.healthy_until = std::min(received_at_ + kHeartbeatsMissed, durable_at_ + kCommitStuck);
  }
  if (now_ < report_.healthy_until && std::ranges::none_of(own_, &ServedVolume::fenced)) {
    return Sleep(kHealthCheckInterval);
  }
  Issue(State::kAsking, AskPeers{});
}

void Failover::StepDownIfReplaced(const PeerRoles& roles) {
  for (const auto& [id, role] : roles) {
    if (!IsReplacedBy(own_, role)) continue;
    standby_ = true;
    report_.healthy_until = Instant();
    Follow(id, role);
    return Issue(State::kSteppingDown, StepDown{id});
  }
  Sleep(kHealthCheckInterval);
}

void Failover::On(const SteppedDown&) {
  INVARIANT(state_ == State::kSteppingDown);
  Sleep(Duration());
}

}  // namespace hexad::compute
