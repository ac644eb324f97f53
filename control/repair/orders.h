// A person's orders about a node: replace, drain, hold, and the end of each. They are kept in the
// cluster's register "orders", so that every process that repairs follows them.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "control/repair/repair_cost.h"
#include "control/repair/repairs.h"

namespace hexad::control {

inline constexpr Duration kLongestHold = Duration::Seconds(int64_t{24} * 60 * 60);

// Wrong usage unless the cluster has this node.
absl::Status CheckIsNode(const Cluster& cluster, const std::string& id);

// One look, with the orders. Refused if their register lacks a quorum: no order could be stored.
absl::StatusOr<compute::RepairState> LookForOrders(Repairs& repairs);

// CostOfMove, and impossible also if the repairs would find no disk with enough space.
RepairCost PlanMove(Repairs& repairs, const compute::RepairState& now, const Move& move);

// Stores the order. The goal is reached when the node holds no segment, and its seat has moved if
// a node can take it. It fails if the order is cancelled before.
absl::StatusOr<RepairGoal> OrderMove(Repairs& repairs, const compute::RepairState& now,
                                     const Move& move);
bool IsOrdered(const compute::RepairState& now, const Move& move);
// Removes the order. The goal is reached when no PG takes a whole copy from the node any more;
// `repairs` should take changes back at once.
absl::StatusOr<RepairGoal> CancelMove(Repairs& repairs, const Move& move);

// The node's silence starts no repair before `until`. A time of 0 ends the hold.
absl::Status Hold(Repairs& repairs, const std::string& node, CommitTime until);

absl::Status ForgetOrders(Repairs& repairs, const std::string& node);
// For a node that still runs after its removal. The hosts' cluster files list it until their next
// join, so it must stay drained, or their repairers would move segments and a vote to it. The orders
// keep the latest 256 such nodes.
absl::Status RetireNode(Repairs& repairs, const compute::RepairState& now, const std::string& node);

}  // namespace hexad::control
