#include "compute/repair/core/seats.h"

#include <algorithm>

#include "compute/repair/core/voters.h"
#include "quorum/base/check.h"

namespace hexad::compute {

void AssessSeats(const ClusterView& view, ClusterHealth& health) {
  for (const quorum::RosterNode& founder : health.founders) {
    const NodeId id = HolderOf(health, founder.node).holder();
    const auto listed = health.nodes.find(id);
    // If two seats name one node, it keeps the one that it votes for.
    if (listed == health.nodes.end() || listed->second.votes) continue;
    NodeHealth& node = listed->second;
    node.founder = true;
    node.seat = founder.node;
    node.votes = node.state == NodeState::kUp &&
                 CountedSeat(health.voters, id, view.reports.at(id)) == founder.node;
  }
}

int AcceptorsLeft(const ClusterHealth& health, const std::set<NodeId>& lost) {
  std::set<NodeId> seats;
  for (const auto& [id, node] : health.nodes) {
    if (node.votes && !lost.contains(id)) seats.insert(node.seat);
  }
  return FewestAcceptors(health.founders, seats);
}

quorum::Voter HolderOf(const ClusterHealth& health, const NodeId& seat) {
  if (const quorum::Voter* voter = quorum::FindVoter(health.voters, seat)) return *voter;
  const auto founder = std::ranges::find(health.founders, seat, &quorum::RosterNode::node);
  INVARIANT(founder != health.founders.end());
  return {seat, founder->incarnation};
}

}  // namespace hexad::compute
