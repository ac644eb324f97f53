// What is left of the registers, and so of the volumes' names. Pure.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "compute/engine.h"
#include "control/recovery/pg_remains.h"

namespace hexad::control {

struct RegisterRemains {
  // The value with the highest ballot of each register, and the names that were given back. The
  // register of healings has the number of the recovery's own.
  std::map<std::string, std::string> values;
  std::vector<compute::VolumeEntry> volumes;  // by name
  // Without a read quorum the survivors may have missed a name. The volume's manifest tells it.
  std::set<std::string> given_back;
  bool writable = true;  // every register has a write quorum of voters
  bool proven = true;    // and a read quorum

  // Its drop is recorded, and no name points to it.
  bool IsDropped(TimelineId timeline) const;
};

// The values of an unfinished plan go before the survey's, as the disks that knew them may be lost by
// now, unless they were changed in its new cluster. DATA_LOSS if a name's value makes no sense.
absl::StatusOr<RegisterRemains> RegistersOf(const Survey& survey,
                                            const compute::ClusterHealth& health,
                                            const std::map<PgId, PgRemains>& pgs,
                                            const std::optional<Plan>& unfinished);

}  // namespace hexad::control
