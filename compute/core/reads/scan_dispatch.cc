#include "compute/core/reads/scan_dispatch.h"

#include <algorithm>
#include <utility>

#include "quorum/base/check.h"

namespace hexad::compute {

void ScanDispatch::Add(RunId run, std::vector<NodeId> members, Instant now, Effects& out) {
  const bool is_new = runs_.try_emplace(run, Run{.untried = std::move(members)}).second;
  INVARIANT(is_new);
  Tick(now, out);
}

bool ScanDispatch::Succeeded(const Ask& ask, Instant now, Effects& out) {
  const Duration took = FreeSlot(ask, now);
  const bool is_first = runs_.erase(ask.run) > 0;
  if (is_first) typical_ = (typical_ * 7 + took) / 8;
  Tick(now, out);
  return is_first;
}

void ScanDispatch::Failed(const Ask& ask, Instant now, Effects& out) {
  FreeSlot(ask, now);
  nodes_.at(ask.node).avoided_until = now + kAvoidFailedFor;
  if (const auto run = runs_.find(ask.run); run != runs_.end()) {
    INVARIANT(run->second.asked > 0);
    if (--run->second.asked == 0) run->second.late_at = now;
  }
  Tick(now, out);
}

Duration ScanDispatch::FreeSlot(const Ask& ask, Instant now) {
  const auto slot = nodes_.at(ask.node).asked_at.extract(ask.run);
  INVARIANT(!slot.empty());
  return now - slot.mapped();
}

void ScanDispatch::Tick(Instant now, Effects& out) {
  ticked_at_ = now;
  const auto is_avoided = [&](const NodeId& node) { return now < nodes_[node].avoided_until; };
  for (auto at = runs_.begin(); at != runs_.end();) {
    auto& [id, run] = *at;
    if (run.late_at <= now) AskMember(id, run, now, out);
    if (run.asked == 0 && std::ranges::all_of(run.untried, is_avoided)) {
      out.failed.push_back(id);
      at = runs_.erase(at);
    } else {
      ++at;
    }
  }
}

// A run that is due already waits for a slot, which only an answer frees.
Instant ScanDispatch::NextDeadline() const {
  Instant next = Instant::Never();
  for (const auto& [id, run] : runs_) {
    if (run.late_at > ticked_at_) next = std::min(next, run.late_at);
  }
  return next;
}

Duration ScanDispatch::LateAfter() const { return std::max(kLateAfterAtLeast, typical_ * 4); }

bool ScanDispatch::HasFreeSlot(const Node& node, Instant now) const {
  const auto is_late = [&](const auto& slot) { return slot.second + LateAfter() <= now; };
  return node.asked_at.size() < kSlotsPerNode && node.avoided_until <= now &&
         std::ranges::none_of(node.asked_at, is_late);
}

// The member with the fewest runs; of those, the one that has waited longest.
void ScanDispatch::AskMember(RunId id, Run& run, Instant now, Effects& out) {
  const auto load = [](const Node& node) { return std::pair(node.asked_at.size(), node.last_ask); };
  Node* best = nullptr;
  NodeId chosen;
  for (const NodeId& member : run.untried) {
    Node& node = nodes_[member];
    if (!HasFreeSlot(node, now) || (best != nullptr && load(*best) <= load(node))) continue;
    best = &node;
    chosen = member;
  }
  if (best == nullptr) return;
  const bool is_new = best->asked_at.emplace(id, now).second;
  INVARIANT(is_new);
  best->last_ask = ++asks_;
  std::erase(run.untried, chosen);
  ++run.asked;
  run.late_at = now + LateAfter();
  out.asks.push_back({id, std::move(chosen)});
}

}  // namespace hexad::compute
