// --spread: a volume grows on six nodes, then the other nodes start and the operator orders spreading
// (docs/internals/simulator.md).
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "compute/repair/repairer.h"
#include "tests/sim/options.h"

namespace hexad::sim {

class World;

SimOptions DrawSpreadOptions(uint64_t seed);

class SpreadWorkload {
 public:
  // Keeps all nodes but the founders down for the first seconds. REQUIRES: world.repairs().
  SpreadWorkload(World& world, const std::vector<quorum::RosterNode>& founders);

  // After the faults: runs until spreading has ended. Empty if the zones are then even.
  std::string Finish();

 private:
  void Order();
  // Nothing if the run has failed, or if the look did not end in time.
  std::optional<compute::RepairState> Look();

  World& world_;
  // The memberships when spreading was first ordered. Shared with the operator's errand.
  const std::shared_ptr<std::vector<quorum::Membership>> first_;
};

}  // namespace hexad::sim
