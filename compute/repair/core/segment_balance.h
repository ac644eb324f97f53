// Which segments must move until the nodes of each zone differ by at most one segment.
//
// Each move goes from the zone's fullest node to its emptiest. So no node both gives and takes, and no
// even distribution needs fewer moves. A move needs a difference of two, which lowers the sum of the
// squared counts, so the moves end even if a lack of space forces other pairs.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "compute/repair/core/health.h"

namespace hexad::compute {

class SegmentBalance {
 public:
  // Counts the segments of those `nodes` that are up and not drained. `health` must outlive this.
  SegmentBalance(const ClusterView& view, const ClusterHealth& health,
                 const std::set<NodeId>& nodes);

  // Nothing if the zones are even, or if the emptier nodes lack space.
  std::optional<SegmentMove> NextMove() const;
  // Both nodes take part, and the target lacks the PG and has space for it.
  bool Allows(const SegmentMove& move) const;
  // REQUIRES: Allows(move).
  void Apply(const SegmentMove& move);

  // If there is enough space.
  size_t MovesLeft() const;
  // Some node has less than half of its share, as a newly added one does.
  bool IsLopsided() const;
  std::map<NodeId, size_t> Counts() const;

 private:
  struct Load {
    AzId az;
    std::map<PgId, const PgHealth*> pgs = {};
    uint64_t bytes = 0;
    uint64_t free_bytes = 0;
    bool corrupts_writes = false;
  };

  static bool CanTake(const Load& from, const Load& to, const PgHealth& pg);
  std::optional<SegmentMove> MoveBetween(const NodeId& from, const NodeId& to) const;
  // The nodes of each zone, the fullest first.
  std::map<AzId, std::vector<NodeId>> Zones() const;
  size_t CountOf(const NodeId& node) const { return loads_.at(node).pgs.size(); }
  size_t CountOf(const std::vector<NodeId>& nodes) const;

  std::map<NodeId, Load> loads_;
};

// The nodes that are up and not drained, and can take segments.
std::set<NodeId> NodesForSpreading(const ClusterHealth& health);

}  // namespace hexad::compute
