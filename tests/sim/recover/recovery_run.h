// A run of `hexad recover`. Three disks are lost under load, while up to two survivors lag. The
// command is killed at random steps. Between its runs, nodes lose power and new disks fail. A compute
// starts as soon as any node has the new cluster id.
//
// No acknowledged commit may be lost, every page must be right, and no new disk may serve a PG
// before it has the log. The other checkers assume that the cluster keeps its quorums.
#pragma once

#include "tests/sim/world.h"

namespace hexad::sim {

SimOptions DrawRecoverOptions(uint64_t seed);
Verdict RunRecovery(const SimOptions& options, const World::Narrate& narrate);

}  // namespace hexad::sim
