// `hexad node spread`: plans, starts, awaits and cancels the spreading of segments. The repairers
// make the moves (compute/repair/core/spread_planner.h).
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>

#include "absl/status/status.h"
#include "control/repair/repair_cost.h"
#include "control/repair/repairs.h"

namespace hexad::control {

struct SpreadPlan {
  std::set<NodeId> nodes = {};           // those that take part
  std::map<NodeId, size_t> before = {};  // their segments
  std::map<NodeId, size_t> after = {};
  size_t without_space = 0;  // further moves that an even result would need
  RepairCost cost = {};      // `pgs` counts the moves
};

// The cost is impossible if a node or a writer may not reach one of the nodes.
SpreadPlan PlanSpreading(const Cluster& cluster, const compute::RepairState& now);

// Keeps a move that is running.
absl::Status StartSpreading(Repairs& repairs, const std::set<NodeId>& nodes);

// Spreading would wait for a removed node for ever.
absl::Status StopSpreadingOver(Repairs& repairs, const NodeId& node);

// Runs the repairs until the order is gone, and returns the last look. `hear` gets each status.
// Fails if spreading stops, or makes no progress for a minute.
absl::StatusOr<compute::RepairState> AwaitSpreading(
    Repairs& repairs, const std::function<void(const compute::SpreadStatus&)>& hear);

// Removes the order. The goal is reached when its move no longer runs; `repairs` should cancel
// changes at once.
absl::StatusOr<RepairGoal> CancelSpreading(Repairs& repairs);

}  // namespace hexad::control
