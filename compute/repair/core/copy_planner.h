// The part of a plan that concerns single copies: which to rebuild in place, and which to delete.
#pragma once

#include <map>
#include <tuple>
#include <vector>

#include "compute/repair/core/health.h"
#include "compute/repair/core/repair_plan.h"

namespace hexad::compute {

// Gossip gets so long to advance a copy that lacks log.
inline constexpr Duration kCopyStalledAfter = Duration::Seconds(5);

// Remembers since when each such copy has not advanced. A value.
class RebuildPlanner {
 public:
  void Plan(const ClusterView& view, const ClusterHealth& health, Instant now, RepairPlan& plan);

 private:
  // By PG, node, timeline and the end of its log.
  std::map<std::tuple<PgId, NodeId, TimelineId, Lsn>, Instant> behind_since_;
};

// A step for each dropped timeline that can be deleted somewhere now.
std::vector<DropStep> PlanDrops(const ClusterHealth& health);

}  // namespace hexad::compute
