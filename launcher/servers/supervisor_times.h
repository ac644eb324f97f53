// The clock and intervals that the local supervisor and a host's candidate share.
#pragma once

#include <chrono>

#include "control/base/wait.h"

namespace hexad::launcher {

inline constexpr control::Millis kSteadyTick{100};
inline constexpr control::Millis kTransitionTick{10};
inline constexpr control::Millis kIncidentShownFor{600'000};

inline control::Millis MonotonicMillis() {
  return std::chrono::duration_cast<control::Millis>(
      std::chrono::steady_clock::now().time_since_epoch());
}

}  // namespace hexad::launcher
