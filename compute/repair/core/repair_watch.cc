#include "compute/repair/core/repair_watch.h"

#include <algorithm>
#include <set>
#include <vector>

#include "compute/repair/core/clone_release.h"
#include "compute/repair/core/pg_planner.h"
#include "compute/repair/core/quarantine.h"
#include "compute/repair/core/voters.h"

namespace hexad::compute {
namespace {

int CountNodes(const ClusterHealth& health, NodeState state) {
  return static_cast<int>(std::ranges::count_if(
      health.nodes, [state](const auto& node) { return node.second.state == state; }));
}

void PlanJoins(Planning& all) {
  // After `hexad recover` a process of the old cluster must not take the new cluster's fresh disks.
  const bool ours =
      CountNodes(all.health, NodeState::kUp) > CountNodes(all.health, NodeState::kForeign);
  for (const auto& [id, node] : all.health.nodes) {
    if (node.state == NodeState::kFresh && ours) all.plan.steps.emplace_back(JoinStep{id});
    if (node.state != NodeState::kMisplaced && node.state != NodeState::kForeign) continue;
    all.plan.waits.push_back({.reason = node.state == NodeState::kForeign
                                            ? RepairWait::Reason::kForeign
                                            : RepairWait::Reason::kMisplaced,
                              .node = id,
                              .other = all.view.reports.at(id).node,
                              .az = node.az});
  }
}

bool Concerns(const PgHealth& pg, const NodeId& node, Incarnation disk) {
  return pg.membership.IndexOf(node, disk).has_value() ||
         std::ranges::any_of(
             pg.out, [&](const OutDisk& out) { return out.node == node && out.holds_data; });
}

void PlanFinishedOrders(Planning& all, const NodeOrders& orders) {
  // Silent nodes could hide a PG that lists the disk.
  const int silent = CountNodes(all.health, NodeState::kSilent);
  const bool all_seen = all.view.catalog.has_value() && all.health.vanished.empty();
  if (!all_seen && silent >= RegisterWriteQuorum(RegisterCopies(all.view.founders))) return;
  for (const auto& entry : orders) {
    const Incarnation disk = entry.second.replaced;
    const auto concerns = [&](const PgHealth& pg) { return Concerns(pg, entry.first, disk); };
    if (disk == Incarnation() || std::ranges::any_of(all.health.pgs, concerns)) continue;
    if (HasMovableSeat(all.view, all.health, entry.first, disk)) continue;
    all.plan.steps.emplace_back(FinishOrderStep{entry.first, disk});
  }
}

void CountLoad(const PgHealth& pg, Planning& all) {
  for (const quorum::Replacement& change : pg.membership.replacing) {
    if (pg.lost || !pg.up.Has(change.joining)) continue;
    JoiningLoad& load = all.load[pg.membership.members[change.joining].node];
    ++load.changes;
    load.bytes += pg.bytes - std::min(pg.bytes, pg.members[change.joining].fill.bytes);
  }
}

}  // namespace

RepairPlan RepairWatch::Plan(const ClusterView& view, const ClusterHealth& health, Instant now) {
  Planning all{view, health, options_.repair_after};
  PlanJoins(all);
  PlanDiscards(view, health, all.plan);
  std::vector<const PgHealth*> by_need;
  for (const PgHealth& pg : health.pgs) {
    CountLoad(pg, all);
    by_need.push_back(&pg);
  }
  std::ranges::stable_sort(by_need, {}, [](const PgHealth* pg) { return pg->healthy.size(); });
  const auto before = std::exchange(whole_since_, {});
  for (const PgHealth* pg : by_need) {
    ChangeLimits limits;
    for (const quorum::Replacement& change : pg->membership.replacing) {
      if (!pg->healthy.Has(change.leaving)) continue;
      const auto key = std::pair(pg->membership.pg, change.since);
      const Instant since = whole_since_[key] = before.contains(key) ? before.at(key) : now;
      if (now - since >= options_.take_back_after) limits.cancel.Add(change.leaving);
    }
    spreading_.Steer(all, *pg, now, limits);
    PgPlanner(all, *pg, limits).Run();
  }
  seats_.Plan(all, now);
  if (view.orders.has_value()) {
    PlanFinishedOrders(all, *view.orders);
  } else {
    all.plan.waits.push_back({.reason = RepairWait::Reason::kNoOrders});
  }
  rebuilds_.Plan(view, health, now, all.plan);
  for (DropStep& drop : PlanDrops(health)) all.plan.steps.emplace_back(std::move(drop));
  all.plan.releases = PlanReleases(view.cluster, health, named_);
  if (view.catalog.has_value()) {
    named_.clear();
    for (const auto& [timeline, volume] : view.catalog->named) named_.insert(timeline);
  }
  spreading_.Plan(all);
  return std::move(all.plan);
}

}  // namespace hexad::compute
