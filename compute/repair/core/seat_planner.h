// Decides which disks are admitted to which seats (docs/internals/repair.md, "Registers").
//
// A holder that is up but does not vote is admitted again. A seat moves to a node of its zone that has
// none if its holder is replaced, drained, or unreachable for too long. Without such a node it stays.
#pragma once

#include <map>
#include <optional>

#include "compute/repair/core/pg_planner.h"

namespace hexad::compute {

// The node that the seat would move to. Nothing if no node is fit, or if each register has only one
// acceptor.
std::optional<NodeId> SuccessorFor(const ClusterView& view, const ClusterHealth& health,
                                   const NodeId& seat);

// Does the node hold a seat that another node could take? Unless `disk` is 0, with that disk.
bool HasMovableSeat(const ClusterView& view, const ClusterHealth& health, const NodeId& node,
                    Incarnation disk = {});

class SeatPlanner {
 public:
  // Adds steps and waits to the plan. At most one seat starts to move.
  void Plan(Planning& all, Instant now);

 private:
  bool ShouldMove(const Planning& all, const quorum::Voter& voter, Instant now) const;

  // By holder. Nodes only gossip within PGs, so nobody else times a holder without segments.
  std::map<NodeId, Instant> absent_since_;
};

}  // namespace hexad::compute
