// Carries out a SpreadOrder, one move at a time (docs/internals/repair.md, "Spreading").
//
//   no move --SpreadStep--> stored --DecideStep--> running --handed over, or cancelled--> over
//                             ^                                                            |
//                             +----------- SpreadStep, unless the zones are even ----------+
//
// A move is stored and begun only while the cluster needs nothing else. It is then an ordinary
// membership change, which keeps the old copy until the new one is complete.
#pragma once

#include <optional>

#include "compute/repair/core/pg_planner.h"

namespace hexad::compute {

// A running move is cancelled if it has been blocked, or in the joint configuration, for so long.
inline constexpr Duration kBlockedMoveTimeout = Duration::Seconds(15);

class SpreadPlanner {
 public:
  // Overrides the limits of the PG's change if that is the order's move. Call it before Plan.
  void Steer(const Planning& all, const PgHealth& pg, Instant now, ChangeLimits& limits);
  // Adds at most one step, and the status. REQUIRES: the plan has all other steps and waits.
  void Plan(Planning& all);

 private:
  std::optional<SpreadOrder> previous_;  // in the last plan
  Instant blocked_since_ = Instant::Never();
};

}  // namespace hexad::compute
