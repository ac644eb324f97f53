// The lease of one simulated writer process: the real LeaseHolder on that process's streams and
// clock, and a client that reads under it.
#pragma once

#include <cstdint>
#include <optional>

#include "compute/failover/core/lease_holder.h"
#include "quorum/base/prng.h"
#include "tests/sim/fabric.h"

namespace hexad::sim {

class SimCompute;

class SimLease {
 public:
  // Draws the lease's length, which may be zero. Lives as long as the writer's current process.
  SimLease(Fabric& fabric, SimCompute& writer, compute::LeaseRenewal renewal, uint64_t seed);

  Duration length() const { return length_; }
  void Step(const compute::LeaseHolder::Input& input);
  void OnEffect(const compute::VolumeEffect& effect);
  // The lease outlives its process, as a server outlives its mount. A supervisor may return it.
  void OnProcessEnded();

 private:
  void Read();

  Fabric& fabric_;
  SimCompute& writer_;
  Prng prng_;
  Duration length_;
  std::optional<compute::LeaseHolder> holder_;
  Instant tick_at_ = Instant::Never();
  uint64_t reads_ = 0;
};

}  // namespace hexad::sim
