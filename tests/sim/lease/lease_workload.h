// hexad-sim --lease: writers hold leases, clocks drift, and live writers are replaced.
#pragma once

#include <cstdint>

#include "tests/sim/options.h"

namespace hexad::sim {

class World;

// Every third seed has the faults of --heal, and the others those of the page workload.
SimOptions DrawLeaseOptions(uint64_t seed);
// Sets the clock rates and schedules the takeovers. REQUIRES: no virtual time has passed.
void StartLeaseWorkload(World& world);

}  // namespace hexad::sim
