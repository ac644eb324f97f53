#include "compute/repair/core/quarantine.h"

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "compute/repair/core/tolerance.h"
#include "quorum/base/check.h"

namespace hexad::compute {
namespace {

bool IsDispensable(const quorum::DiskReport& disk, const Catalog& catalog, ClusterHealth health) {
  std::set<PgId> stored;
  for (const quorum::SegmentReport& segment : disk.segments) stored.insert(segment.membership.pg);
  std::erase_if(health.pgs, [&](const PgHealth& pg) { return !stored.contains(pg.membership.pg); });
  // It may have the last copy of a vanished volume: in its first PG, or in one that no other node has.
  std::erase_if(health.vanished, [&](const std::string& name) {
    return health.pgs.size() == stored.size() &&
           std::ranges::none_of(catalog.named, [&](const auto& volume) {
             return volume.second.name == name && stored.contains(volume.second.first_pg);
           });
  });
  return Survives(health, {disk.node}, Access::kWrite);
}

}  // namespace

void PlanDiscards(const ClusterView& view, const ClusterHealth& health, RepairPlan& plan) {
  const bool registers_read = view.orders.has_value() && view.catalog.has_value();
  for (const auto& [id, node] : health.nodes) {
    if (node.state != NodeState::kQuarantined) continue;
    const quorum::DiskReport& disk = view.reports.at(id);
    INVARIANT(disk.quarantined);
    if (registers_read && node.held == Duration() && IsDispensable(disk, *view.catalog, health)) {
      plan.steps.emplace_back(DiscardStep{id, {view.cluster, disk.incarnation}});
    } else {
      plan.waits.push_back(
          {.reason = RepairWait::Reason::kQuarantined, .node = id, .left = node.held});
    }
  }
}

}  // namespace hexad::compute
