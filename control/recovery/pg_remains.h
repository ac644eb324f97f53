// What is left of each PG: which surviving disks keep it, and what they prove. Pure.
#pragma once

#include <map>
#include <vector>

#include "compute/repair/core/health.h"
#include "control/recovery/plan.h"
#include "control/recovery/survey.h"

namespace hexad::control {

// AssessHealth for the surveyed disks, as if they were in one cluster and none was quarantined.
compute::ClusterHealth HealthOf(const Survey& survey);

// Points into the survey that it was made of.
struct PgRemains {
  compute::PgHealth health;
  // By place of the PG: the disk that keeps its segment there; nullptr if a disk must be filled.
  std::vector<const SurveyedNode*> keepers = {};
  quorum::MemberSet untrusted = {};  // these may lack records that they have acknowledged
  // After an earlier recovery, a member without a copy may hold the place of a disk that had one.
  bool recovered_before = false;
  bool proven_before = false;  // by an unfinished plan whose keepers all survive

  // Is every acknowledged record on the keepers? Timeline 0 asks about the segments as a whole.
  bool Proves(TimelineId timeline) const;
  bool HasWriteQuorum(TimelineId timeline) const;
  // The keepers' copies of a timeline that is not dropped there.
  std::vector<Copy> CopiesOf(TimelineId timeline) const;
};

// A quarantined disk keeps only PGs that the other disks do not prove.
std::map<PgId, PgRemains> RemainsOf(const Survey& survey, const compute::ClusterHealth& health,
                                    const std::optional<Plan>& unfinished);

}  // namespace hexad::control
