#include "control/repair/spreading.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "absl/strings/str_cat.h"
#include "compute/repair/core/segment_balance.h"
#include "compute/repair/core/tolerance.h"
#include "control/admin_client.h"
#include "control/callers.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"

namespace hexad::control {
namespace {

using SpreadState = compute::SpreadStatus::State;

constexpr process::Millis kSpreadCheckTimeout{5'000};

bool HasStreamFrom(const v1::NodeDescription& node, uint64_t caller) {
  return std::ranges::any_of(node.callers(), [caller](const v1::Caller& each) {
    return each.id() == caller && each.connected();
  });
}

// A writer keeps a stream to every node in its cluster file.
absl::Status CheckAllReach(const Cluster& cluster, const std::set<NodeId>& nodes) {
  const std::vector<topology::TopologyNode>& listed = cluster.spec().topology.nodes;
  std::vector<bool> asked;
  asked.reserve(listed.size());
  for (const topology::TopologyNode& node : listed) asked.push_back(nodes.contains(node.id));
  const auto said =
      cluster.client().DescribeNodes(asked, /*with_segments=*/false, kSpreadCheckTimeout);
  const std::vector<proto::Caller> callers = MergeCallers(said, cluster.spec().id);
  for (size_t i = 0; i < listed.size(); ++i) {
    if (!asked[i]) continue;
    const std::string& id = listed[i].id.value();
    if (!said[i].ok()) {
      return process::Refused({id + " does not respond", std::string(said[i].status().message()),
                               process::Command({"doctor"})});
    }
    // The launcher writes all files of a local cluster, and those of a test cluster differ.
    if (cluster.supervisor() == nullptr &&
        said[i]->cluster_file_hash() != topology::HashOfNodes(cluster.spec().topology)) {
      return process::Refused({id + " has another cluster file", "it may not reach the added nodes",
                               "run hexad join with the current bundle on its host"});
    }
    for (const proto::Caller& caller : callers) {
      if (!caller.connected || HasStreamFrom(*said[i], caller.id)) continue;
      return process::Refused(
          {absl::StrCat("a ", caller.kind, " on ", caller.host, " is not connected to ", id),
           "it could not write to the segments that move there",
           absl::StrCat("check that its cluster file lists ", id,
                        " and that it can reach that address, then run the command again")});
    }
  }
  return absl::OkStatus();
}

// Writers take a moment to connect to a node that was just added.
absl::Status AwaitAllReach(const Cluster& cluster, const std::set<NodeId>& nodes) {
  const auto deadline = std::chrono::steady_clock::now() + kSpreadCheckTimeout;
  absl::Status reached = CheckAllReach(cluster, nodes);
  while (!reached.ok() && std::chrono::steady_clock::now() < deadline &&
         !cluster.progress().interrupted()) {
    std::this_thread::sleep_for(process::Millis(200));
    reached = CheckAllReach(cluster, nodes);
  }
  return reached;
}

absl::Status EditSpreadOrder(
    Repairs& repairs, const std::function<void(std::optional<compute::SpreadOrder>&)>& edit) {
  absl::Status stored = repairs.repairer().ChangeSpread([&](auto& order) {
    edit(order);
    return absl::OkStatus();
  });
  if (stored.ok()) return stored;
  return process::Failed(
      stored.code(), {"the request may not have been stored", std::string(stored.message()),
                      absl::StrCat(process::Command({"doctor"}), ", then run the command again")});
}

absl::Status CheckSpreadingContinues(const compute::SpreadStatus& status) {
  if (status.state != SpreadState::kStopped) return absl::OkStatus();
  return process::Failed(
      absl::StatusCode::kAborted,
      {compute::Describe(status),
       "nodes failed meanwhile, or a writer or compute cannot reach the new node",
       absl::StrCat(process::Command({"doctor"}), ", then ",
                    process::Command({"node", "spread"}))});
}

}  // namespace

SpreadPlan PlanSpreading(const Cluster& cluster, const compute::RepairState& now) {
  SpreadPlan plan{.nodes = compute::NodesForSpreading(now.health)};
  compute::SegmentBalance balance(now.view, now.health, plan.nodes);
  plan.before = balance.Counts();
  while (const std::optional<compute::SegmentMove> move = balance.NextMove()) {
    ++plan.cost.pgs;
    plan.cost.bytes += compute::FindPg(now.health, move->pg)->bytes;
    balance.Apply(*move);
  }
  plan.after = balance.Counts();
  plan.without_space = balance.MovesLeft();
  if (plan.cost.pgs > 0) plan.cost.impossible = AwaitAllReach(cluster, plan.nodes);
  return plan;
}

absl::Status StartSpreading(Repairs& repairs, const std::set<NodeId>& nodes) {
  return EditSpreadOrder(repairs, [&nodes](std::optional<compute::SpreadOrder>& order) {
    order = compute::SpreadOrder{nodes, order.has_value() ? order->move : std::nullopt};
  });
}

absl::Status StopSpreadingOver(Repairs& repairs, const NodeId& node) {
  return EditSpreadOrder(repairs, [&node](std::optional<compute::SpreadOrder>& order) {
    if (order.has_value()) order->nodes.erase(node);
  });
}

absl::StatusOr<compute::RepairState> AwaitSpreading(
    Repairs& repairs, const std::function<void(const compute::SpreadStatus&)>& hear) {
  compute::RepairState last;
  const auto is_stable = [](const compute::PgHealth& pg) { return pg.IsWhole(); };
  const auto has_ended = [&](const compute::RepairState& state) -> absl::StatusOr<bool> {
    if (!state.view.orders.has_value()) return false;
    hear(state.plan.spread);
    RETURN_IF_ERROR(CheckSpreadingContinues(state.plan.spread));
    if (state.view.spread.has_value()) return false;
    last = state;
    return true;
  };
  RETURN_IF_ERROR(repairs.RunUntil({"spreading to finish", is_stable, has_ended}));
  return last;
}

absl::StatusOr<RepairGoal> CancelSpreading(Repairs& repairs) {
  std::optional<compute::SegmentMove> move;
  absl::Status stored = EditSpreadOrder(repairs, [&](std::optional<compute::SpreadOrder>& order) {
    if (order.has_value()) move = order->move;
    order.reset();
  });
  if (!stored.ok()) return stored;
  const auto is_over = [move](const compute::PgHealth& pg) {
    return !move.has_value() || pg.membership.pg != move->pg || pg.membership.replacing.empty();
  };
  return RepairGoal{"the running move to be cancelled", is_over,
                    [](const compute::RepairState&) { return true; }};
}

}  // namespace hexad::control
