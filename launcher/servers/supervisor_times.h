// The clock and intervals that supervisors, replicas and endpoints share.
#pragma once

#include <chrono>

#include "control/base/wait.h"
#include "servers/supervisor.h"

namespace hexad::launcher {

inline constexpr control::Millis kSteadyTick = servers::Supervisor::kSteadyTick;
inline constexpr control::Millis kTransitionTick = servers::Supervisor::kTransitionTick;

inline control::Millis MonotonicMillis() {
  return std::chrono::duration_cast<control::Millis>(
      std::chrono::steady_clock::now().time_since_epoch());
}

}  // namespace hexad::launcher
