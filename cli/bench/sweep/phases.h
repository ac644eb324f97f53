// The phases of a sweep. Each adds its part to the result. All begin on a whole cluster, and leave
// it whole.
#pragma once

#include <cstddef>
#include <functional>

#include "absl/status/status.h"
#include "cli/bench/sweep/fault_injector.h"
#include "cli/bench/sweep/sweep_result.h"
#include "cli/bench/sweep/sweep_writer.h"
#include "launcher/launcher.h"

namespace hexad::sweep {

struct Rig {
  const SweepOptions& options;
  launcher::Launcher& launcher;
  FaultInjector& faults;
  SweepWriter& writer;
  SweepResult& result;
  std::function<void(size_t done, size_t of)> progress = {};  // of the phase
};

// cell_phases.cc. Every round visits every cell of the phase, so that all see the same machine.

// The healthy cells of the two lower depths, and the cells and p99 ratios of kPairedFaults.
absl::Status MeasureFaultRounds(const Rig& rig);
// The healthy cells of the highest depth. They leave the nodes work that would disturb a ratio.
absl::Status MeasureDeepRounds(const Rig& rig);
// The cells of a refill. Only a slice during which the node copied all the time counts.
absl::Status MeasureRefill(const Rig& rig);

// curve_phases.cc

// One load that runs through all faults.
absl::Status MeasureTimeline(const Rig& rig);
// Open loops at rising rates, up to the first rate that cannot be offered.
absl::Status MeasureOfferedLoad(const Rig& rig);
// Kills a writer process after ever more log, and times the next opening.
absl::Status MeasureRecovery(const Rig& rig);

// latency_phase.cc. Lone commits and open loops at three round trips, in interleaved rounds.
absl::Status MeasureLatency(const Rig& rig, bool beside_bulk);

}  // namespace hexad::sweep
