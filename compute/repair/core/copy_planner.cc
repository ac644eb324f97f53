#include "compute/repair/core/copy_planner.h"

#include <algorithm>
#include <set>
#include <utility>

#include "quorum/base/check.h"

namespace hexad::compute {
namespace {

// A member that lacks a clone does not know that it must keep the parent's data for it.
std::set<std::pair<PgId, NodeId>> MembersThatMayLackClones(const ClusterHealth& health) {
  const auto is_missing = [](const auto& at) { return at.second.state == CopyState::kMissing; };
  std::set<std::pair<PgId, NodeId>> lacking;
  for (const PgHealth& pg : health.pgs) {
    for (int i = 0; i < static_cast<int>(pg.members.size()); ++i) {
      if (pg.unchecked.Has(i) || std::ranges::any_of(pg.members[i].faults, is_missing)) {
        lacking.emplace(pg.membership.pg, pg.membership.members[i].node);
      }
    }
  }
  return lacking;
}

}  // namespace

void RebuildPlanner::Plan(const ClusterView& view, const ClusterHealth& health, Instant now,
                          RepairPlan& plan) {
  const auto before = std::exchange(behind_since_, {});
  const auto is_due = [&](PgId pg, const NodeId& node, TimelineId id, const CopyFault& fault) {
    // Without the names, a timeline that a member lacks may be one that it has dropped.
    if (fault.state == CopyState::kMissing) return view.catalog.has_value();
    if (fault.state == CopyState::kDamaged && fault.damage != quorum::CopyDamage::kPermanent) {
      return true;
    }
    if (!fault.lacks_log) return false;
    const auto key = std::tuple(pg, node, id, fault.log_end);
    const Instant since = behind_since_[key] = before.contains(key) ? before.at(key) : now;
    return now - since >= kCopyStalledAfter;
  };
  for (const PgHealth& pg : health.pgs) {
    for (size_t i = 0; i < pg.members.size(); ++i) {
      const MemberHealth& member = pg.members[i];
      if (member.Worst() == CopyState::kHealthy || member.Worst() == CopyState::kAbsent) continue;
      INVARIANT(pg.up.Has(static_cast<int>(i)));
      const quorum::DiskReport& disk = view.reports.at(pg.membership.members[i].node);
      quorum::RebuildCopies order{view.cluster, pg.membership, pg.shape, {}};
      for (const auto& [id, fault] : member.faults) {
        if (is_due(pg.membership.pg, disk.node, id, fault)) order.timelines.push_back(id);
      }
      const bool rebuilds = !order.timelines.empty() && !disk.disk_full;
      plan.waits.push_back({.reason = RepairWait::Reason::kUnhealthy,
                            .pg = pg.membership.pg,
                            .node = disk.node,
                            .have = static_cast<int>(member.faults.size()),
                            .fill = member.rebuild,
                            .copy = member.Worst()});
      if (rebuilds) plan.steps.emplace_back(RebuildStep{disk.node, std::move(order)});
    }
  }
}

std::vector<DropStep> PlanDrops(const ClusterHealth& health) {
  const auto lacking = MembersThatMayLackClones(health);
  std::vector<DropStep> steps;
  for (const StrayTimeline& stray : health.dropped) {
    INVARIANT(!stray.copies.empty());
    DropStep step{stray.timeline, {}};
    for (const auto& [node, pgs] : stray.copies) {
      for (const PgId pg : pgs) {
        if (!stray.has_live_clones || !lacking.contains({pg, node}))
          step.copies[node].push_back(pg);
      }
    }
    if (!step.copies.empty()) steps.push_back(std::move(step));
  }
  return steps;
}

}  // namespace hexad::compute
