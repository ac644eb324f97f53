#include "servers/core/replica_scaler.h"

#include <algorithm>
#include <iterator>

#include "quorum/base/check.h"

namespace hexad::servers {
namespace {

using control::ScalingCause;
using control::ScalingDecision;

static_assert(3 * ReplicaScaler::kSpareLoad < 2 * control::kLoadOfOneQuery);

uint32_t TotalLoad(const ReadLoad& load) {
  uint32_t total = 0;
  for (const auto& [index, one] : load.replicas) total += one;
  return total;
}

}  // namespace

bool ReplicaScaler::Step(const ReadLoad& load, Instant now, int64_t unix_ms,
                         control::ReplicaScaling& scaling) {
  INVARIANT(0 <= scaling.min && scaling.min <= scaling.wanted && scaling.wanted <= scaling.max);
  INVARIANT(load.replicas.empty() || load.replicas.begin()->first > 0);
  if (wanted_ != scaling.wanted) {
    *this = {};
    wanted_ = scaling.wanted;
    stepped_at_ = spare_at_ = needed_at_ = window_began_ = now;
  }
  INVARIANT(now >= stepped_at_);
  const std::optional<ScalingDecision> add = JudgeAdding(load, now);
  const std::optional<ScalingDecision> retire = JudgeRetiring(load, now);
  stepped_at_ = now;
  std::optional<ScalingDecision> decision = add ? add : retire;
  if (!decision || decision->replicas < scaling.min || decision->replicas > scaling.max)
    return false;
  decision->time_ms = unix_ms;
  scaling.wanted = decision->replicas;
  scaling.decisions.insert(scaling.decisions.begin(), *decision);
  scaling.decisions.resize(
      std::min(scaling.decisions.size(), control::ReplicaScaling::kMaxDecisions));
  return true;
}

// The newest replica must serve. If it cannot start, the next one would fail too.
std::optional<ScalingDecision> ReplicaScaler::JudgeAdding(const ReadLoad& load, Instant now) {
  if (wanted_ == 0 && load.has_readers)
    return ScalingDecision{.cause = ScalingCause::kFirstReader, .replicas = 1};
  const bool has_spare = std::any_of(load.replicas.begin(), load.replicas.upper_bound(wanted_),
                                     [](const auto& one) { return one.second < kBusyLoad; });
  if (has_spare || !load.replicas.contains(wanted_)) spare_at_ = now;
  if (now - spare_at_ < kAddAfter) return std::nullopt;
  return ScalingDecision{
      .cause = ScalingCause::kBusy, .replicas = wanted_ + 1, .load = TotalLoad(load)};
}

// Only replicas that serve can take over, so the last of those stays while there is any reader.
std::optional<ScalingDecision> ReplicaScaler::JudgeRetiring(const ReadLoad& load, Instant now) {
  const auto others = static_cast<uint32_t>(
      std::distance(load.replicas.begin(), load.replicas.lower_bound(wanted_)));
  if (others == 0 && load.has_readers) needed_at_ = now;
  window_sum_ += TotalLoad(load) * static_cast<uint64_t>((now - stepped_at_).millis());
  const Duration window = now - window_began_;
  if (window < kWindow) return std::nullopt;
  const auto mean = static_cast<uint32_t>(window_sum_ / static_cast<uint64_t>(window.millis()));
  window_sum_ = 0;
  window_began_ = now;
  if (mean > others * kSpareLoad) needed_at_ = now;
  peak_ = needed_at_ == now ? 0 : std::max(peak_, mean);
  if (now - needed_at_ < kRetireAfter) return std::nullopt;
  return ScalingDecision{.cause = others == 0 ? ScalingCause::kUnused : ScalingCause::kUnderused,
                         .replicas = wanted_ - 1,
                         .load = peak_};
}

}  // namespace hexad::servers
