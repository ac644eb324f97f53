// The workloads of the overlay, the endpoint and DynamoDB (docs/internals/simulator.md).
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "tests/sim/options.h"

namespace hexad::sim {

// A standby of a toy WAL engine on an overlay whose base moves.
SimOptions DrawOverlayOptions(uint64_t seed);
// An endpoint's router, among servers that crash, pause and backtrack.
SimOptions DrawEndpointOptions(uint64_t seed);
// Clients, jobs and a stream consumer, through takeovers, backtracks and jumps of the clock.
SimOptions DrawDynamodbOptions(uint64_t seed);

// How often runs have reached each case that the workload exists for.
using CaseCounts = std::map<std::string, uint64_t>;
void CountOverlayCases(uint64_t seed, CaseCounts& counts);
void CountEndpointCases(uint64_t seed, CaseCounts& counts);
void CountDynamodbCases(uint64_t seed, CaseCounts& counts);

class StandaloneRun;
void RunReplicaLeases(uint64_t seed, StandaloneRun& run, CaseCounts& counts);
void RunBranchExpiries(uint64_t seed, StandaloneRun& run, CaseCounts& counts);
void RunReplicaScaling(uint64_t seed, StandaloneRun& run, CaseCounts& counts);

}  // namespace hexad::sim
