// The clock and intervals that supervisors, replicas and endpoints share.
#pragma once

#include <chrono>

#include "process/wait.h"
#include "servers/supervisor.h"

namespace hexad::servers {

inline constexpr process::Millis kSteadyTick = Supervisor::kSteadyTick;
inline constexpr process::Millis kTransitionTick = Supervisor::kTransitionTick;

inline process::Millis MonotonicMillis() {
  return std::chrono::duration_cast<process::Millis>(
      std::chrono::steady_clock::now().time_since_epoch());
}

}  // namespace hexad::servers
