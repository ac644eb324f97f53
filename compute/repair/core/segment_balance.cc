#include "compute/repair/core/segment_balance.h"

#include <algorithm>
#include <functional>
#include <limits>

#include "quorum/base/check.h"
#include "quorum/base/checksum.h"
#include "quorum/base/prng.h"

namespace hexad::compute {
namespace {

constexpr uint64_t kUnknownFreeBytes = std::numeric_limits<uint64_t>::max() / 2;

bool IsWorthAMove(size_t from, size_t to) { return from >= to + 2; }

}  // namespace

std::set<NodeId> NodesForSpreading(const ClusterHealth& health) {
  std::set<NodeId> nodes;
  for (const auto& [id, node] : health.nodes) {
    if (node.state != NodeState::kUp || node.order.drained) continue;
    if (node.order.replaced != node.disk) nodes.insert(id);
  }
  return nodes;
}

SegmentBalance::SegmentBalance(const ClusterView& view, const ClusterHealth& health,
                               const std::set<NodeId>& nodes) {
  for (const NodeId& id : NodesForSpreading(health)) {
    if (!nodes.contains(id)) continue;
    const quorum::DiskReport& report = view.reports.at(id);
    const uint64_t free = report.disk_full ? 0 : report.free_bytes.value_or(kUnknownFreeBytes);
    loads_[id] = {.az = health.nodes.at(id).az,
                  .free_bytes = free,
                  .corrupts_writes = report.corrupts_writes};
  }
  for (const PgHealth& pg : health.pgs) {
    for (size_t place = 0; place < pg.membership.copies(); ++place) {
      const auto load = loads_.find(pg.membership.members[place].node);
      if (load == loads_.end()) continue;
      load->second.pgs[pg.membership.pg] = &pg;
      load->second.bytes += pg.bytes;
    }
  }
}

// Spreading must not fill a small disk. The target stays at most half full, or keeps as much free
// space as the source has now.
bool SegmentBalance::CanTake(const Load& from, const Load& to, const PgHealth& pg) {
  if (from.az != to.az || to.pgs.contains(pg.membership.pg)) return false;
  if (to.corrupts_writes || to.free_bytes <= pg.bytes) return false;
  return to.free_bytes - pg.bytes >= std::min(to.bytes + pg.bytes, from.free_bytes);
}

// A hash picks the PG, so that each target gets a mix of volumes.
std::optional<SegmentMove> SegmentBalance::MoveBetween(const NodeId& from, const NodeId& to) const {
  const Load& source = loads_.at(from);
  const Load& target = loads_.at(to);
  const auto rank = [salt = Checksum(to.value())](PgId pg) { return Mix64(pg.value() ^ salt); };
  std::optional<SegmentMove> best;
  for (const auto& [id, pg] : source.pgs) {
    if (best.has_value() && rank(id) < rank(best->pg)) continue;
    if (CanTake(source, target, *pg)) best = SegmentMove{id, pg->membership.epoch, from, to};
  }
  return best;
}

std::map<AzId, std::vector<NodeId>> SegmentBalance::Zones() const {
  std::map<AzId, std::vector<NodeId>> zones;
  for (const auto& [id, load] : loads_) zones[load.az].push_back(id);
  for (auto& [az, nodes] : zones) {
    std::ranges::stable_sort(nodes, std::greater(),
                             [this](const NodeId& id) { return CountOf(id); });
  }
  return zones;
}

size_t SegmentBalance::CountOf(const std::vector<NodeId>& nodes) const {
  size_t sum = 0;
  for (const NodeId& node : nodes) sum += CountOf(node);
  return sum;
}

std::optional<SegmentMove> SegmentBalance::NextMove() const {
  for (const auto& [az, nodes] : Zones()) {
    for (const NodeId& from : nodes) {
      for (size_t i = nodes.size(); i > 0; --i) {
        const NodeId& to = nodes[i - 1];
        if (to == from || !IsWorthAMove(CountOf(from), CountOf(to))) break;
        if (auto move = MoveBetween(from, to); move.has_value()) return move;
      }
    }
  }
  return std::nullopt;
}

bool SegmentBalance::Allows(const SegmentMove& move) const {
  const auto from = loads_.find(move.from);
  const auto to = loads_.find(move.to);
  if (from == loads_.end() || to == loads_.end()) return false;
  const auto pg = from->second.pgs.find(move.pg);
  return pg != from->second.pgs.end() && CanTake(from->second, to->second, *pg->second);
}

void SegmentBalance::Apply(const SegmentMove& move) {
  INVARIANT(Allows(move));
  Load& from = loads_.at(move.from);
  Load& to = loads_.at(move.to);
  const uint64_t bytes = to.pgs.insert(from.pgs.extract(move.pg)).position->second->bytes;
  from.bytes -= bytes;
  from.free_bytes += bytes;
  to.bytes += bytes;
  to.free_bytes -= bytes;
}

// The fullest nodes keep the remainder of the division.
size_t SegmentBalance::MovesLeft() const {
  size_t moves = 0;
  for (const auto& [az, nodes] : Zones()) {
    const size_t total = CountOf(nodes);
    for (size_t i = 0; i < nodes.size(); ++i) {
      const size_t share = total / nodes.size() + (i < total % nodes.size() ? 1 : 0);
      moves += CountOf(nodes[i]) - std::min(CountOf(nodes[i]), share);
    }
  }
  return moves;
}

bool SegmentBalance::IsLopsided() const {
  return std::ranges::any_of(Zones(), [this](const auto& zone) {
    const std::vector<NodeId>& nodes = zone.second;
    return 2 * CountOf(nodes.back()) < CountOf(nodes) / nodes.size();
  });
}

std::map<NodeId, size_t> SegmentBalance::Counts() const {
  std::map<NodeId, size_t> counts;
  for (const auto& [id, load] : loads_) counts[id] = load.pgs.size();
  return counts;
}

}  // namespace hexad::compute
