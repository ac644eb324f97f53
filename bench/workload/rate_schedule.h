// The plan of an open loop: MTR n is to start n / rate seconds after the run began, whatever became
// of the MTRs before it. A run that is behind its plan goes on for a short while after its duration,
// so that a stall near the end shows in the latencies too.
#pragma once

#include <cstdint>

#include "quorum/base/instant.h"

namespace hexad::workload {

struct OfferedLoad {
  uint64_t planned_per_s = 0;
  double offered_per_s = 0;    // MTRs that were started
  uint64_t never_started = 0;  // although their time had come; no latency includes them
  bool held = false;           // all were started, at 95 % of the planned rate or more
};

// Times count from the run's start.
class RateSchedule {
 public:
  // `count` MTRs; if that is 0, as many as begin within `duration`. REQUIRES: 0 < per_second < 2^32.
  RateSchedule(uint64_t per_second, Duration duration, uint64_t count);

  uint64_t planned() const { return planned_; }
  Duration StartOf(uint64_t n) const;
  // True if MTR n is not in the plan, or the run is too far behind to start it.
  bool IsOver(uint64_t n, Duration now) const { return n >= planned_ || now >= give_up_at_; }
  // `started` MTRs were started, none after `stopped`. An interruption withdraws the rest of the plan.
  OfferedLoad Offered(uint64_t started, Duration stopped, bool interrupted) const;

 private:
  uint64_t StartsBefore(Duration time) const;

  uint64_t per_second_;
  uint64_t planned_;
  Duration give_up_at_;
};

}  // namespace hexad::workload
