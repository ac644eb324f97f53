// The clock and intervals that the local supervisor and a host's candidate share.
#pragma once

#include <chrono>

#include "launcher/machine/wait.h"

namespace hexad::launcher {

inline constexpr Millis kSteadyTick{100};
inline constexpr Millis kTransitionTick{10};
inline constexpr Millis kIncidentShownFor{600'000};

inline Millis MonotonicMillis() {
  return std::chrono::duration_cast<Millis>(std::chrono::steady_clock::now().time_since_epoch());
}

}  // namespace hexad::launcher
