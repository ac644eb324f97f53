// How long a read waits before it asks a second segment: about the 99.6th percentile of the volume's
// reads (Dean and Barroso, "The Tail at Scale"). A mean and a deviation underestimate the long tail
// of a busy machine, and needless hedges make it busier.
//
// Deterministic. Not thread-safe.
#pragma once

#include <algorithm>
#include <cstdint>
#include <utility>

#include "quorum/base/instant.h"
#include "quorum/sets/segment_selector.h"

namespace hexad::compute {

class HedgeDelay {
 public:
  Duration value() const { return value_; }

  // One step up weighs as much as kLateOneIn steps down, so the value settles where one read in so
  // many exceeds it. It also decays with time, or a quiet volume would remember a stall for hours.
  void Observe(Duration latency, Instant now) {
    const int64_t elapsed_ms = std::min(now - std::exchange(observed_at_, now), kDecay).millis();
    const Duration step = value_ / 8;
    const Duration change = latency > value_ ? step : Duration() - step / kLateOneIn;
    value_ = std::clamp(value_ + change - value_ * elapsed_ms / kDecay.millis(),
                        quorum::SegmentSelector::kMinHedge, quorum::SegmentSelector::kMaxHedge);
  }

 private:
  static constexpr int kLateOneIn = 256;
  static constexpr Duration kDecay = Duration::Seconds(20);

  Instant observed_at_;
  Duration value_ = quorum::SegmentSelector::kMinHedge;
};

}  // namespace hexad::compute
