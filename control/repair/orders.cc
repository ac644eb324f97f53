#include "control/repair/orders.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "compute/repair/core/seat_planner.h"
#include "compute/repair/core/seats.h"
#include "compute/repair/core/voters.h"
#include "control/repair/space_watch.h"
#include "control/repair/spreading.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"

namespace hexad::control {
namespace {

constexpr size_t kMostRetiredNodes = 256;

absl::Status EditOrders(Repairs& repairs, const std::string& node,
                        const std::function<void(compute::NodeOrders&)>& edit) {
  const auto stored = repairs.repairer().ChangeOrders([&](compute::NodeOrders& orders) {
    edit(orders);
    return absl::OkStatus();
  });
  if (stored.ok()) return absl::OkStatus();
  return process::Failed(
      stored.status().code(),
      {absl::StrCat("the request for ", node, " may not have been stored"),
       std::string(stored.status().message()),
       absl::StrCat(process::Command({"doctor"}), ", then run the command again")});
}

absl::Status EditOrder(Repairs& repairs, const std::string& node,
                       const std::function<void(compute::NodeOrder&)>& edit) {
  return EditOrders(repairs, node,
                    [&](compute::NodeOrders& orders) { edit(orders[NodeId(node)]); });
}

void AddMove(const Move& move, Incarnation disk, compute::NodeOrder& order) {
  if (move.kind == Move::Kind::kDrain) {
    order.drained = true;
  } else {
    order.replaced = disk;
    order.by = NodeId(move.by);
  }
}

// Has the seat left the node for one that does not vote yet?
bool IsInTransit(const compute::ClusterHealth& health, const NodeId& seat, const NodeId& from) {
  if (seat == NodeId()) return false;
  const auto holder = health.nodes.find(compute::HolderOf(health, seat).holder());
  return holder != health.nodes.end() && holder->first != from && !holder->second.votes;
}

}  // namespace

absl::Status CheckIsNode(const Cluster& cluster, const std::string& id) {
  const auto& listed = cluster.spec().topology;
  if (listed.Find(NodeId(id)) != nullptr) return absl::OkStatus();
  const std::string all = absl::StrJoin(
      listed.nodes, ", ", [](std::string* out, const auto& node) { *out += node.id.value(); });
  return process::WrongUsage(
      {absl::StrCat("there is no node '", id, "' here"), "", "one of " + all});
}

absl::StatusOr<compute::RepairState> LookForOrders(Repairs& repairs) {
  compute::RepairState now = repairs.repairer().Look();
  ProcessNames absent;
  for (const auto& [id, node] : now.health.nodes) {
    if (node.founder && !node.votes) absent.push_back(id.value());
  }
  // Fewer voters can read the orders than can store one.
  const int need = compute::RegisterWriteQuorum(compute::RegisterCopies(now.view.founders));
  if (now.view.orders && compute::AcceptorsLeft(now.health) >= need) return now;
  return process::Refused(
      {"the cluster metadata has no quorum",
       absl::StrCat("no vote from ", absl::StrJoin(absent, ", ")),
       absl::StrCat("bring nodes back: ", process::Command({"up"}),
                    "; if their disks are gone: ", process::Command({"recover"}))});
}

RepairCost PlanMove(Repairs& repairs, const compute::RepairState& now, const Move& move) {
  RepairCost cost = CostOfMove(now, move);
  if (!cost.impossible.ok()) return cost;
  compute::NodeOrders orders = now.view.orders.value_or(compute::NodeOrders());
  AddMove(move, DiskOf(now.health, move.node), orders[NodeId(move.node)]);
  for (const compute::RepairWait& wait : repairs.repairer().Suppose(now.view, orders).plan.waits) {
    if (wait.reason != compute::RepairWait::Reason::kNoDisk || wait.node.value() != move.node) {
      continue;
    }
    const std::string space = DescribeLackOfSpace(now, wait);
    cost.impossible =
        process::Refused({"no node can take the segments of " + move.node,
                          space.empty() ? compute::Describe(wait) : space,
                          "make space, or add one: " +
                              process::Command({"node", "add", "ID", "--az", wait.az.value()})});
  }
  return cost;
}

bool IsOrdered(const compute::RepairState& now, const Move& move) {
  if (!now.view.orders) return false;
  const auto order = now.view.orders->find(NodeId(move.node));
  if (order == now.view.orders->end()) return false;
  return move.kind == Move::Kind::kDrain ? order->second.drained
                                         : order->second.replaced != Incarnation();
}

absl::StatusOr<RepairGoal> OrderMove(Repairs& repairs, const compute::RepairState& now,
                                     const Move& move) {
  const Incarnation disk = DiskOf(now.health, move.node);
  absl::Status stored =
      EditOrder(repairs, move.node, [&](compute::NodeOrder& order) { AddMove(move, disk, order); });
  if (!stored.ok()) return stored;
  // An incarnation of 0 stands for any disk of the node.
  const Incarnation leaves = move.kind == Move::Kind::kDrain ? Incarnation() : disk;
  const auto has_left = [node = NodeId(move.node), leaves](const compute::PgHealth& pg) {
    return !pg.membership.IndexOf(node, leaves).has_value();
  };
  // One look may pair older reports with newer orders, so a cancellation must be seen twice.
  auto seat_has_moved = [move, has_left, leaves, seat = now.health.nodes.at(NodeId(move.node)).seat,
                         missed =
                             0](const compute::RepairState& state) mutable -> absl::StatusOr<bool> {
    const NodeId node(move.node);
    const bool seated = compute::HasMovableSeat(state.view, state.health, node, leaves);
    const bool gone = state.view.orders && !IsOrdered(state, move) &&
                      (seated || !std::ranges::all_of(state.health.pgs, has_left));
    missed = gone ? missed + 1 : 0;
    if (missed < 2) return !seated && !IsInTransit(state.health, seat, node);
    return process::Failed(
        absl::StatusCode::kAborted,
        {absl::StrCat(move.node, " still holds segments or a vote"),
         "another command has cancelled the request", process::Command({"status"})});
  };
  return RepairGoal{"the segments of " + move.node + " to move", has_left, seat_has_moved};
}

absl::StatusOr<RepairGoal> CancelMove(Repairs& repairs, const Move& move) {
  absl::Status stored = EditOrder(repairs, move.node, [&](compute::NodeOrder& order) {
    if (move.kind == Move::Kind::kDrain) {
      order.drained = false;
    } else {
      order.replaced = {};
      order.by = {};
    }
  });
  if (!stored.ok()) return stored;
  const auto stays = [node = NodeId(move.node)](const compute::PgHealth& pg) {
    return std::ranges::none_of(pg.membership.replacing, [&](const quorum::Replacement& change) {
      return pg.membership.members[change.leaving].node == node && pg.whole.Has(change.leaving);
    });
  };
  return RepairGoal{"the changes of " + move.node + " to be cancelled", stays,
                    [](const compute::RepairState&) { return true; }};
}

absl::Status Hold(Repairs& repairs, const std::string& node, CommitTime until) {
  return EditOrder(repairs, node, [until](compute::NodeOrder& order) { order.held_until = until; });
}

absl::Status ForgetOrders(Repairs& repairs, const std::string& node) {
  absl::Status forgotten = EditOrder(repairs, node, [](compute::NodeOrder& order) { order = {}; });
  return forgotten.ok() ? StopSpreadingOver(repairs, NodeId(node)) : forgotten;
}

absl::Status RetireNode(Repairs& repairs, const compute::RepairState& now,
                        const std::string& node) {
  const auto retire = [&](compute::NodeOrders& orders) {
    std::vector<NodeId> retired;
    for (const auto& [id, order] : orders) {
      if (!now.health.nodes.contains(id)) retired.push_back(id);
    }
    // On hosts, a later node has a higher number.
    const auto age = [](const NodeId& id) { return std::pair(id.value().size(), id); };
    if (retired.size() >= kMostRetiredNodes) orders.erase(std::ranges::min(retired, {}, age));
    orders[NodeId(node)] = {.drained = true};
  };
  RETURN_IF_ERROR(EditOrders(repairs, node, retire));
  return StopSpreadingOver(repairs, NodeId(node));
}

}  // namespace hexad::control
