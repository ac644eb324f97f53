#include "tests/sim/checkers/spreading.h"

#include <algorithm>

namespace hexad::sim {

SegmentCounts CountSegments(const std::map<NodeId, AzId>& nodes,
                            const std::vector<quorum::Membership>& pgs) {
  SegmentCounts counts;
  for (const auto& [node, az] : nodes) counts[az][node] = 0;
  for (const quorum::Membership& pg : pgs) {
    for (size_t i = 0; i < pg.copies(); ++i) ++counts[pg.members[i].az][pg.members[i].node];
  }
  return counts;
}

// Each node above the rounded-up mean must give, and each node below the rounded-down mean must take.
// One move serves one of each, so the larger sum is a lower bound for any algorithm.
size_t FewestMoves(const SegmentCounts& counts) {
  size_t moves = 0;
  for (const auto& [az, nodes] : counts) {
    size_t total = 0;
    for (const auto& [node, count] : nodes) total += count;
    const size_t low = total / nodes.size();
    const size_t high = (total + nodes.size() - 1) / nodes.size();
    size_t give = 0;
    size_t take = 0;
    for (const auto& [node, count] : nodes) {
      give += count - std::min(count, high);
      take += low - std::min(count, low);
    }
    moves += std::max(give, take);
  }
  return moves;
}

void SpreadingChecker::See(const Event& event) {
  if (const auto* proposed = std::get_if<SpreadProposed>(&event)) OnOrdered(*proposed);
  if (const auto* told = std::get_if<MembershipTold>(&event)) OnTold(*told->membership);
}

void SpreadingChecker::OnOrdered(const SpreadProposed& proposed) {
  const std::optional<compute::SegmentMove>& move = proposed.order->move;
  if (move.has_value() && std::ranges::count(proposed_, *move) == 0) proposed_.push_back(*move);
  if (minimum_.has_value()) return;
  std::vector<quorum::Membership> pgs;
  for (const auto& [id, epochs] : model_->all()) pgs.push_back(epochs.rbegin()->second);
  minimum_ = FewestMoves(CountSegments(*proposed.nodes, pgs));
  pgs_at_start_ = pgs.size();
}

bool SpreadingChecker::IsMove(const quorum::Membership& pg,
                              const quorum::Replacement& change) const {
  const compute::SegmentMove move{pg.pg, MembershipEpoch(change.since.value() - 1),
                                  pg.members[change.leaving].node, pg.members[change.joining].node};
  return std::ranges::count(proposed_, move) > 0;
}

void SpreadingChecker::OnTold(const quorum::Membership& next) {
  const quorum::Membership* before = model_->At(next.pg, MembershipEpoch(next.epoch.value() - 1));
  if (!minimum_.has_value() || before == nullptr || !judged_.emplace(next.pg, next.epoch).second) {
    return;
  }
  const auto is_move = [&](const quorum::Replacement& change) { return IsMove(next, change); };
  if (std::ranges::any_of(next.replacing, is_move)) {
    Expect(running_.value_or(next.pg) == next.pg, "PG ", next.pg.value(), " moves while PG ",
           running_.value_or(PgId()).value(), " still does");
    running_ = next.pg;
  } else if (running_ == next.pg) {
    running_.reset();
  }
  for (const quorum::Replacement& change : before->replacing) {
    if (next.members[change.leaving] != before->members[change.joining]) continue;
    ++(IsMove(*before, change) ? moved_ : repaired_);
  }
  const size_t placed = repaired_ + next.copies() * (model_->all().size() - pgs_at_start_);
  Expect(2 * moved_ <= 3 * (*minimum_ + placed), moved_, " segments moved; the minimum is ",
         *minimum_, ", and repairs and new PGs placed ", placed);
}

}  // namespace hexad::sim
