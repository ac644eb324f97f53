// Decides which repairs begin, go on, or are taken back (docs/internals/repair.md, "Who decides"). The reports
// and the orders hold all that it needs, so any number of watches may run, and any may die. A watch
// remembers only since when it has seen a leaving disk healthy, or a copy or a move stalled.
#pragma once

#include <map>
#include <set>
#include <utility>

#include "compute/repair/core/copy_planner.h"
#include "compute/repair/core/health.h"
#include "compute/repair/core/register_compaction.h"
#include "compute/repair/core/repair_plan.h"
#include "compute/repair/core/seat_planner.h"
#include "compute/repair/core/spread_planner.h"

namespace hexad::compute {

struct RepairOptions {
  // A silent member loses its place after so long; after kSilentAzFactor times that if its AZ is silent.
  Duration repair_after = Duration::Seconds(600);
  // A change is taken back if its leaving disk has been whole for so long, and no order moves it.
  Duration take_back_after = Duration::Seconds(60);
  Duration expiry_period = Duration::Seconds(10);  // see ExpiryPlanner
  CompactionOptions compaction = {};
};
inline constexpr int kSilentAzFactor = 6;
inline constexpr int kMaxChangesPerDisk = 4;  // unfinished ones, of one joining disk

// A value: plan with a copy to leave the original as it is.
class RepairWatch {
 public:
  explicit RepairWatch(RepairOptions options = {}) : options_(options) {}

  // At most one decision for each PG. REQUIRES: `health` is AssessHealth(view).
  RepairPlan Plan(const ClusterView& view, const ClusterHealth& health, Instant now);

 private:
  RepairOptions options_;
  RebuildPlanner rebuilds_;
  SeatPlanner seats_;
  SpreadPlanner spreading_;
  // By PG and Replacement::since.
  std::map<std::pair<PgId, MembershipEpoch>, Instant> whole_since_;
  std::set<TimelineId> named_;  // in the last catalog
};

}  // namespace hexad::compute
