#include "quorum/writer/pipeline.h"

#include <algorithm>
#include <utility>

#include "quorum/base/check.h"

namespace hexad::quorum {
namespace {

constexpr int64_t kSmoothedRounds = 8;
constexpr int64_t kRememberedIntervals = 32;
constexpr Duration kLongestInterval = Duration::Seconds(1);

}  // namespace

void NetworkTime::Add(Duration sample, Instant now) {
  sample = std::max(sample, Duration());
  if (current_.has_value() && now - window_began_ < kWindow) {
    current_ = std::min(*current_, sample);
    return;
  }
  previous_ = current_.value_or(sample);
  current_ = sample;
  window_began_ = now;
}

std::optional<Duration> NetworkTime::shortest() const {
  return current_.has_value() ? std::optional(std::min(*current_, previous_)) : std::nullopt;
}

void Pipeline::MtrArrived(size_t clients, Instant now) {
  // The cap only keeps the sum from overflowing: so long an interval does not count.
  const Duration delay = std::min(now - last_quorum_, kLongestInterval);
  arrivals_ += static_cast<int64_t>(clients);
  delays_ = delays_ + delay * static_cast<int64_t>(clients);
}

// After a pause, the first commit is late whoever sends it.
void Pipeline::CloseInterval(Duration round, Instant now) {
  const Duration interval = now - std::exchange(last_quorum_, now);
  const int64_t arrivals = std::exchange(arrivals_, 0);
  const Duration delays = std::exchange(delays_, Duration());
  if (interval > std::min(round * 3, kLongestInterval)) return;
  recent_delays_ = recent_delays_ - recent_delays_ / kRememberedIntervals + delays;
  recent_intervals_ =
      recent_intervals_ - recent_intervals_ / kRememberedIntervals + interval * arrivals;
}

// A steady stream arrives halfway between two quorums on average, and a closed loop near the first.
bool Pipeline::ArriveAtAnyTime() const { return recent_delays_ * 5 > recent_intervals_ * 2; }

void Pipeline::RoundEnded(Duration round, std::optional<Duration> network, Instant now) {
  round_ = round;
  if (++rounds_ > kRoundsPerPause) {
    rounds_ = 0;
    recent_delays_ = recent_intervals_ = Duration();
  }
  CloseInterval(round, now);
  gap_.reset();
  if (!network.has_value() || *network <= min_network_) return rest_.reset();
  // A round with a resend must not end the overlap for long.
  const Duration sample = std::clamp(round - *network, Duration(), *network * 2);
  const Duration rest = (rest_.value_or(sample) * (kSmoothedRounds - 1) + sample) / kSmoothedRounds;
  rest_ = rest;
  if (rest >= *network || rounds_ < kRoundsOfPause || !ArriveAtAnyTime()) return;
  gap_ = std::max(rest, (*network + rest) / static_cast<int64_t>(kMaxBoxcars - 1));
  INVARIANT(*gap_ >= Duration() && *gap_ <= *network);
}

Instant Pipeline::NextSlot(size_t in_flight, Instant last_sealed_at, Instant line_ends) const {
  INVARIANT(in_flight > 0);
  if (!gap_.has_value() || in_flight >= kMaxBoxcars) return Instant::Never();
  const Instant slot = last_sealed_at + *gap_;
  return line_ends > slot + round_ ? Instant::Never() : slot;
}

}  // namespace hexad::quorum
