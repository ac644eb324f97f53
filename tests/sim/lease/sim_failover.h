// Runs the failover core for each writer of the lease workload. A slot without a writer process is a
// standby. Takeovers are real volume recoveries; requests between computes are modelled, and get lost.
#pragma once

#include <cstdint>

namespace hexad::sim {

class World;

// Runs until the end of the safety phase.
void StartFailover(World& world, uint64_t seed);

}  // namespace hexad::sim
