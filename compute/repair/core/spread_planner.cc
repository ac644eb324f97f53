#include "compute/repair/core/spread_planner.h"

#include <algorithm>
#include <utility>

#include "compute/repair/core/segment_balance.h"
#include "compute/repair/core/tolerance.h"
#include "quorum/base/check.h"
#include "quorum/base/marks.h"

namespace hexad::compute {
namespace {

using SpreadState = SpreadStatus::State;

// nullptr unless the move is running in this PG.
const quorum::Replacement* ChangeOfMove(const std::optional<SpreadOrder>& order,
                                        const quorum::Membership& pg) {
  if (!order.has_value() || !order->move.has_value() || order->move->pg != pg.pg) return nullptr;
  const SegmentMove& move = *order->move;
  const auto change = std::ranges::find_if(pg.replacing, [&](const quorum::Replacement& each) {
    return each.since.value() == move.epoch.value() + 1 &&
           pg.members[each.leaving].node == move.from && pg.members[each.joining].node == move.to;
  });
  return change == pg.replacing.end() ? nullptr : &*change;
}

size_t CountChanges(const ClusterHealth& health) {
  size_t changes = 0;
  for (const PgHealth& pg : health.pgs) changes += pg.membership.replacing.size();
  return changes;
}

bool NeedsNothingElse(const Planning& all) {
  const auto foreign = [](const RepairWait& wait) {
    return wait.reason == RepairWait::Reason::kForeign;
  };
  return all.view.catalog.has_value() && all.health.vanished.empty() &&
         all.health.PgsNotWhole() == 0 && all.plan.steps.empty() &&
         std::ranges::all_of(all.plan.waits, foreign);
}

SpreadStatus StatusOfOrder(const Planning& all, const SpreadOrder& order) {
  if (order.stopped()) return {.state = SpreadState::kStopped};
  const PgHealth* pg = order.move.has_value() ? FindPg(all.health, order.move->pg) : nullptr;
  if (pg != nullptr && ChangeOfMove(order, pg->membership) != nullptr) {
    return {.state = SpreadState::kMoving};
  }
  for (const NodeId& id : order.nodes) {
    const auto node = all.health.nodes.find(id);
    if (node == all.health.nodes.end()) return {.state = SpreadState::kNodeDown, .node = id};
    if (node->second.held > Duration()) return {.state = SpreadState::kNodeHeld, .node = id};
    if (node->second.state == NodeState::kUp || node->second.order.drained) continue;
    return {.state = SpreadState::kNodeDown, .node = id};
  }
  return {.state = NeedsNothingElse(all) ? SpreadState::kReady : SpreadState::kAfterRepairs};
}

// Nothing if spreading is finished. REQUIRES: the order's move is not running.
std::optional<SpreadOrder> NextOrder(const ClusterHealth& health, const SegmentBalance& balance,
                                     SpreadOrder order) {
  const PgHealth* pg = order.move.has_value() ? FindPg(health, order.move->pg) : nullptr;
  if (pg != nullptr && pg->membership.epoch > order.move->epoch) {
    INVARIANT(pg->membership.replacing.empty());
    const bool arrived = pg->membership.IndexOf(order.move->to).has_value();
    order.cancelled = arrived ? 0 : order.cancelled + 1;
  }
  order.move = balance.NextMove();
  if (!order.move.has_value()) {
    SOMETIMES(spreading_ends);
    return std::nullopt;
  }
  INVARIANT(balance.Allows(*order.move));
  if (order.stopped()) order.move.reset();
  return order;
}

}  // namespace

void SpreadPlanner::Steer(const Planning& all, const PgHealth& pg, Instant now,
                          ChangeLimits& limits) {
  const quorum::Replacement* change = ChangeOfMove(all.view.spread, pg.membership);
  if (change == nullptr) return;
  bool healthy = true;
  for (int place = 0; place < static_cast<int>(pg.membership.copies()); ++place) {
    healthy = healthy && pg.healthy.Has(place);
  }
  const bool all_up = pg.up.size() == static_cast<int>(pg.members.size());
  const bool copying =
      healthy && all_up && !change->both && pg.members[change->joining].fill.trouble.empty();
  if (copying || previous_ != all.view.spread) blocked_since_ = Instant::Never();
  if (!copying) blocked_since_ = std::min(blocked_since_, now);
  // Without a healthy source, the move is a repair.
  if (!pg.healthy.Has(change->leaving)) return;
  // The joint configuration needs two quorums, so it tolerates less while a disk is missing.
  const bool cancel = CountChanges(all.health) > 1 || (change->both && !all_up) ||
                      (!copying && now - blocked_since_ >= kBlockedMoveTimeout);
  limits.cancel.Remove(change->leaving);
  if (cancel) {
    SOMETIMES(spreading_cancels_a_move);
    limits.cancel.Add(change->leaving);
  }
  if (!healthy) limits.delay_joint.Add(change->leaving);
}

void SpreadPlanner::Plan(Planning& all) {
  // A survey reads the orders last. Only an order that was already there the last time is certainly
  // older than the reports.
  const bool reports_are_newer = std::exchange(previous_, all.view.spread) == all.view.spread;
  if (!all.view.spread.has_value()) return;
  const SpreadOrder& order = *all.view.spread;
  const SegmentBalance balance(all.view, all.health, order.nodes);
  SpreadStatus& status = all.plan.spread = StatusOfOrder(all, order);
  status.moves_left = balance.MovesLeft();
  if (status.state != SpreadState::kMoving) blocked_since_ = Instant::Never();
  if (status.state != SpreadState::kReady) return;
  const PgHealth* pg = order.move.has_value() ? FindPg(all.health, order.move->pg) : nullptr;
  if (pg != nullptr && pg->membership.epoch == order.move->epoch && balance.Allows(*order.move)) {
    PgPlanner(all, *pg, {}).BeginMove(*order.move);
  } else if (reports_are_newer) {
    all.plan.steps.emplace_back(SpreadStep{order, NextOrder(all.health, balance, order)});
  }
  INVARIANT(all.plan.steps.size() <= 1);
}

}  // namespace hexad::compute
