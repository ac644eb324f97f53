#include "compute/repair/core/seat_planner.h"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "compute/repair/core/repair_watch.h"
#include "compute/repair/core/seats.h"
#include "compute/repair/core/voters.h"
#include "quorum/base/check.h"

namespace hexad::compute {
namespace {

// A holder that the cluster file lacks counts as unreachable.
NodeHealth HealthOfHolder(const ClusterHealth& health, const quorum::Voter& voter) {
  const auto listed = health.nodes.find(voter.holder());
  if (listed != health.nodes.end()) return listed->second;
  NodeHealth unlisted;
  unlisted.seat = voter.seat;
  return unlisted;
}

// An unreachable node's disk is unknown, so it may be any.
bool MayHaveDisk(const NodeHealth& node, Incarnation disk) {
  return node.disk == Incarnation() || node.disk == disk;
}

bool IsOrderedToLeave(const NodeHealth& node) {
  return node.order.drained ||
         (node.order.replaced != Incarnation() && MayHaveDisk(node, node.order.replaced));
}

// For how long the other members of its PGs have missed the node. Nothing if it is in no PG.
std::optional<Duration> SilenceAmongPeers(const ClusterHealth& health, const NodeId& node) {
  std::optional<Duration> longest;
  for (const PgHealth& pg : health.pgs) {
    const auto index = pg.membership.IndexOf(node);
    if (!index.has_value()) continue;
    longest =
        std::max(longest.value_or(Duration()), pg.members[*index].silent.value_or(Duration()));
  }
  return longest;
}

// This plan starts to move the holder's segments, and none of them goes to `successor`.
bool SegmentsGoElsewhere(const RepairPlan& plan, const NodeId& holder, const NodeId& successor) {
  std::set<NodeId> targets;
  for (const RepairStep& step : plan.steps) {
    const auto* decide = std::get_if<DecideStep>(&step);
    if (decide == nullptr || decide->kind != DecideStep::Kind::kStartFilling) continue;
    if (decide->leaving.node == holder) targets.insert(decide->joining.node);
  }
  return !targets.empty() && !targets.contains(successor);
}

// False if too few other seats vote; then a wait says so.
bool PlanAdmission(Planning& all, const quorum::Voter& current, const NodeId& to) {
  const NodeHealth& target = all.health.nodes.at(to);
  INVARIANT(target.state == NodeState::kUp && !target.votes);
  std::set<NodeId> excluded;
  bool takes_a_vote = false;
  for (const auto& [id, node] : all.health.nodes) {
    if (!node.votes) continue;
    takes_a_vote = takes_a_vote || node.seat == current.seat;
    if (node.seat == current.seat) excluded.insert(id);
  }
  const int have = AcceptorsLeft(all.health, excluded);
  // A seat has no vote while it moves. If it has one now, the others must survive a failure meanwhile.
  const int copies = RegisterCopies(all.health.founders);
  const int quorum = RegisterWriteQuorum(copies);
  const int need = takes_a_vote && quorum + 1 < copies ? quorum + 1 : quorum;
  if (have < need) {
    all.plan.waits.push_back(
        {.reason = RepairWait::Reason::kNoVoters, .node = to, .have = have, .need = need});
    return false;
  }
  const uint32_t resumed = current.IsHeldBy(to, target.disk) ? current.healing : 0;
  all.plan.steps.emplace_back(
      HealStep{{current.seat, target.disk, resumed, to == current.seat ? NodeId() : to}});
  return true;
}

}  // namespace

std::optional<NodeId> SuccessorFor(const ClusterView& view, const ClusterHealth& health,
                                   const NodeId& seat) {
  if (RegisterCopies(health.founders) == 1) return std::nullopt;
  const NodeId requested = HealthOfHolder(health, HolderOf(health, seat)).order.by;
  const AzId& az = std::ranges::find(health.founders, seat, &quorum::RosterNode::node)->az;
  std::vector<NodeId> fit;
  for (const auto& [id, node] : health.nodes) {
    if (node.state != NodeState::kUp) continue;
    if (node.founder || node.az != az || IsOrderedToLeave(node)) continue;
    if (!view.reports.at(id).disk_full) fit.push_back(id);
  }
  if (fit.empty()) return std::nullopt;
  // Prefer a node that has segments, so that an unused spare stays removable.
  return std::ranges::max(fit, {}, [&](const NodeId& id) {
    const auto lists = [&](const PgHealth& pg) { return pg.membership.IndexOf(id).has_value(); };
    return std::pair(id == requested, std::ranges::count_if(health.pgs, lists));
  });
}

bool HasMovableSeat(const ClusterView& view, const ClusterHealth& health, const NodeId& node,
                    Incarnation disk) {
  const auto holder = health.nodes.find(node);
  return holder != health.nodes.end() && holder->second.founder &&
         (disk == Incarnation() || MayHaveDisk(holder->second, disk)) &&
         SuccessorFor(view, health, holder->second.seat).has_value();
}

bool SeatPlanner::ShouldMove(const Planning& all, const quorum::Voter& voter, Instant now) const {
  if (!all.view.orders.has_value()) return false;
  const NodeHealth holder = HealthOfHolder(all.health, voter);
  if (holder.seat != voter.seat || IsOrderedToLeave(holder)) return true;
  const auto absent = absent_since_.find(voter.holder());
  if (absent == absent_since_.end() || holder.held > Duration()) return false;
  Duration absence = now - absent->second;
  if (holder.state == NodeState::kSilent) {
    absence = SilenceAmongPeers(all.health, voter.holder()).value_or(absence);
  }
  return absence >= all.repair_after * (holder.az_silent ? kSilentAzFactor : 1);
}

void SeatPlanner::Plan(Planning& all, Instant now) {
  const auto before = std::exchange(absent_since_, {});
  std::vector<std::pair<quorum::Voter, NodeId>> moves;
  for (const quorum::RosterNode& founder : all.health.founders) {
    const quorum::Voter voter = HolderOf(all.health, founder.node);
    const NodeId& id = voter.holder();
    const NodeHealth holder = HealthOfHolder(all.health, voter);
    if (holder.state != NodeState::kUp && holder.state != NodeState::kFresh) {
      absent_since_[id] = before.contains(id) ? before.at(id) : now;
    }
    const auto successor =
        ShouldMove(all, voter, now) ? SuccessorFor(all.view, all.health, voter.seat) : std::nullopt;
    if (successor.has_value()) {
      // The next plan sees the new member, so that the vote can follow the data.
      if (SegmentsGoElsewhere(all.plan, id, *successor)) continue;
      // A seat has no vote while it moves, so those that have none anyway go first.
      moves.emplace(holder.votes ? moves.end() : moves.begin(), voter, *successor);
    } else if (holder.state == NodeState::kUp && holder.seat == voter.seat && !holder.votes) {
      PlanAdmission(all, voter, id);
    }
  }
  for (const auto& [voter, successor] : moves) {
    if (PlanAdmission(all, voter, successor)) break;
  }
}

}  // namespace hexad::compute
