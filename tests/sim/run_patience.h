// When a run counts as endless: it has used kRunTimeoutSeconds of processor time, or none for so long.
// The wall clock alone cannot tell, because tests give the simulator only idle processors.
#pragma once

#include <chrono>
#include <utility>

#include "tests/sim/runner.h"

namespace hexad::sim {

class RunPatience {
 public:
  using Clock = std::chrono::steady_clock;

  // `used` is the processor time of the run's process so far.
  RunPatience(Clock::time_point now, Clock::duration used)
      : ran_at_(now), used_before_(used), used_(used) {}

  bool IsOver(Clock::time_point now, Clock::duration used) {
    constexpr std::chrono::seconds kLimit{kRunTimeoutSeconds};
    if (std::exchange(used_, used) != used) ran_at_ = now;
    return used - used_before_ > kLimit || now - ran_at_ > kLimit;
  }

 private:
  Clock::time_point ran_at_;
  Clock::duration used_before_;
  Clock::duration used_;
};

}  // namespace hexad::sim
