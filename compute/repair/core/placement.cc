#include "compute/repair/core/placement.h"

#include <map>

#include "compute/repair/core/seats.h"
#include "quorum/sets/preferred_disks.h"

namespace hexad::compute {

std::vector<quorum::RosterNode> DisksForNewPg(const ClusterView& view, int copies) {
  const ClusterHealth health = AssessHealth(view);
  std::map<NodeId, quorum::CandidateDisk> candidates;
  for (const quorum::RosterNode& seat : view.founders) {
    const quorum::Voter voter = HolderOf(health, seat.node);
    candidates[voter.holder()] = {.az = seat.az, .disk = voter.incarnation, .drained = true};
  }
  for (const auto& [id, node] : health.nodes) {
    if (node.state == NodeState::kUp)
      candidates[id] = {.az = node.az, .disk = node.disk, .running = true};
    const auto known = candidates.find(id);
    if (known == candidates.end()) continue;
    const bool full = known->second.running && view.reports.at(id).disk_full;
    known->second.drained = full || node.order.drained || node.order.replaced == known->second.disk;
  }
  return quorum::PreferredDisks(candidates, copies);
}

}  // namespace hexad::compute
