// Decides when a quarantined disk is erased. Its node then joins and is rebuilt like any empty disk.
#pragma once

#include "compute/repair/core/health.h"
#include "compute/repair/core/repair_plan.h"

namespace hexad::compute {

// Adds a step or a wait for each quarantined node. `hexad recover --unsafe` may need its data, so it
// is erased only if the registers, and every PG that it stores, have a healthy write quorum elsewhere.
void PlanDiscards(const ClusterView& view, const ClusterHealth& health, RepairPlan& plan);

}  // namespace hexad::compute
