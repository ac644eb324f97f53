// The workloads of backups, mirrors and replicas (docs/internals/simulator.md).
#pragma once

#include <cstdint>

#include "tests/sim/options.h"

namespace hexad::sim {

// A World with followers, backups, expiry, verification, and restores into a second cluster.
SimOptions DrawBackupOptions(uint64_t seed);
// Two clusters, with a mirror, switches, promotions and fail backs.
SimOptions DrawMirrorOptions(uint64_t seed);
// A World whose volume has replicas.
SimOptions DrawReplicaRunOptions(uint64_t seed);

}  // namespace hexad::sim
