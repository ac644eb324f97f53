#include "control/repair/space_watch.h"

#include <algorithm>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "process/messages/explain.h"

namespace hexad::control {
namespace {

constexpr int kTurnsWithoutSpace = 20;  // a node may still be deleting data

absl::Status OutOfSpace(const RepairGoal& goal, const std::string& why, const AzId& az) {
  return process::Refused({"not enough disk space for " + goal.what_for, why,
                           "the repair resumes when you free space, or add a node: " +
                               process::Command({"node", "add", "ID", "--az", az.value()})});
}

}  // namespace

std::string DescribeLackOfSpace(const compute::RepairState& state,
                                const compute::RepairWait& wait) {
  const auto pg = std::ranges::find(state.health.pgs, wait.pg,
                                    [](const auto& each) { return each.membership.pg; });
  if (wait.reason != compute::RepairWait::Reason::kNoDisk || pg == state.health.pgs.end()) {
    return "";
  }
  std::vector<std::string> nodes;
  for (const auto& [id, node] : state.health.nodes) {
    if (node.state != compute::NodeState::kUp || node.az != wait.az) continue;
    if (node.order.drained || node.order.replaced == node.disk) continue;
    if (wait.other != NodeId() && wait.other != id) continue;
    if (id != wait.node && pg->membership.IndexOf(id).has_value()) continue;
    if (pg->membership.IndexOf(id, node.disk).has_value()) continue;
    const quorum::DiskReport& report = state.view.reports.at(id);
    if (report.disk_full) {
      nodes.push_back(id.value() + "'s disk is full");
    } else if (report.free_bytes.has_value()) {
      nodes.push_back(absl::StrCat(id.value(), " has only ", *report.free_bytes / 1000,
                                   " kB free above its reserve"));
    }
  }
  if (nodes.empty()) return "";
  return absl::StrCat(absl::StrJoin(nodes, ", "), "; the next PG holds ", wait.bytes / 1000, " kB");
}

absl::Status SpaceWatch::Check(const RepairGoal& goal, const compute::RepairState& state) {
  std::set<PgId> waiting;
  bool copying = false;
  for (const compute::PgHealth& pg : state.health.pgs) {
    if (goal.pg_is_done(pg)) continue;
    waiting.insert(pg.membership.pg);
    for (const quorum::Replacement& change : pg.membership.replacing) {
      copying = true;
      const quorum::Member& learner = pg.membership.members[change.joining];
      if (!pg.up.Has(change.joining) || !state.view.reports.at(learner.node).disk_full) continue;
      auto& attempts = failed_attempts_[{pg.membership.pg, learner.node}];
      attempts.insert(change.since);
      if (attempts.size() == 1) continue;
      return OutOfSpace(goal, learner.node.value() + "'s disk filled up during the rebuild",
                        learner.az);
    }
  }
  for (const compute::RepairWait& wait : state.plan.waits) {
    if (copying || !waiting.contains(wait.pg)) continue;
    const std::string why = DescribeLackOfSpace(state, wait);
    if (why.empty()) continue;
    if (++turns_without_space_ < kTurnsWithoutSpace) return absl::OkStatus();
    return OutOfSpace(goal, why, wait.az);
  }
  turns_without_space_ = 0;
  return absl::OkStatus();
}

}  // namespace hexad::control
