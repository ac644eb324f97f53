// Ends the wait for a repair that lacks disk space.
#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "control/repair/repair_goal.h"

namespace hexad::control {

// For a kNoDisk wait: the nodes that could take the copy but for their free space. Empty if none.
std::string DescribeLackOfSpace(const compute::RepairState& state, const compute::RepairWait& wait);

class SpaceWatch {
 public:
  // Call once per turn. Fails if no node has space for a PG of the goal, or if a learner has filled
  // its disk twice: cancelling its rebuild frees the space, so the repairer would try for ever.
  absl::Status Check(const RepairGoal& goal, const compute::RepairState& state);

 private:
  int turns_without_space_ = 0;
  std::map<std::pair<PgId, NodeId>, std::set<MembershipEpoch>> failed_attempts_;
};

}  // namespace hexad::control
