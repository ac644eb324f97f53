// A new compute process that opens one volume, reads every page, and commits an MTR that touches
// every PG and a new one. The durability and page checkers compare what it finds with the reference.
#pragma once

#include <cstdint>
#include <string>

#include "tests/sim/sim_compute.h"

namespace hexad::sim {

class VolumeProbe {
 public:
  // Uses the first compute's endpoint, and process ids from `next_process`. Must outlive the
  // scheduler's tasks.
  VolumeProbe(Fabric& fabric, ComputeOptions options, const Fabric::Tell& tell,
              ProcessId& next_process);

  // Starts the next step, or retries a failed one. True once all have succeeded.
  bool Advance();
  void Stop() { compute_.Stop(); }
  // The step that has not succeeded yet, and why.
  std::string Describe() const;

 private:
  enum class Step : uint8_t { kOpen, kRead, kWrite, kDone };

  void ReadAllPages();
  void WriteAndGrow();
  void Finished(const absl::Status& status);

  ProcessId& next_process_;
  SimCompute compute_;
  Step step_ = Step::kOpen;
  uint32_t pending_ = 0;  // requests of this step
  absl::Status error_;    // of this attempt
};

}  // namespace hexad::sim
