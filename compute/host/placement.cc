#include "compute/host/placement.h"

#include <algorithm>
#include <utility>

#include "compute/repair/core/voters.h"

namespace hexad::compute {
namespace {

using Disks = std::vector<quorum::RosterNode>;

// Founders and added nodes, each with its newest known disk; 0 if none is known.
Disks NewestDisks(const ClusterView& view, const ClusterHealth& health) {
  std::map<NodeId, quorum::RosterNode> newest;
  for (quorum::RosterNode founder : view.founders) {
    const quorum::Voter* voter = FindVoter(health.voters, founder.node);
    if (voter != nullptr) founder.incarnation = voter->incarnation;
    newest[founder.node] = founder;
  }
  for (const auto& [id, node] : health.nodes) {
    newest.emplace(id, quorum::RosterNode{id, node.az, Incarnation()});
    if (node.state == NodeState::kUp) newest[id].incarnation = node.disk;
  }
  Disks disks;
  disks.reserve(newest.size());
  for (auto& [id, disk] : newest) disks.push_back(std::move(disk));
  return disks;
}

bool IsUnknown(const quorum::RosterNode& disk) { return disk.incarnation == Incarnation(); }

// Leaves out the disks that `unwanted` picks, if the known ones among the rest hold a PG.
template <class Unwanted>
void LeaveOutIfPossible(Disks& disks, int copies, const Unwanted& unwanted) {
  Disks rest = disks;
  std::erase_if(rest, unwanted);
  Disks known = rest;
  std::erase_if(known, IsUnknown);
  if (quorum::PlaceSegments(0, known, copies).ok()) disks = std::move(rest);
}

}  // namespace

Disks DisksForGrowth(const ClusterView& view, int copies) {
  Disks disks = NewestDisks(view, AssessHealth(view));
  for (const auto& order : view.orders.value_or(NodeOrders())) {
    if (!order.second.drained) continue;
    LeaveOutIfPossible(disks, copies, [&](const auto& disk) { return disk.node == order.first; });
  }
  return disks;
}

Disks DisksForNewPg(const ClusterView& view, int copies) {
  Disks disks = DisksForGrowth(view, copies);
  std::erase_if(disks, IsUnknown);
  LeaveOutIfPossible(disks, copies, [&](const quorum::RosterNode& disk) {
    const auto report = view.reports.find(disk.node);
    return report == view.reports.end() || report->second.incarnation != disk.incarnation;
  });
  return disks;
}

}  // namespace hexad::compute
