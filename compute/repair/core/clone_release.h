// When a clone stops holding back its ancestors' retention (docs/internals/forks.md): once a write quorum of all
// its PGs stores it, and so keeps its pages through garbage collection. A member that has missed it
// is rebuilt from those.
#pragma once

#include <set>
#include <vector>

#include "compute/repair/core/repair_plan.h"
#include "compute/repair/core/timeline_index.h"

namespace hexad::compute {

// Sets MemberHealth::releasable. REQUIRES: the copies of all PGs are assessed.
void FindReleasableClones(const ReportedPgs& reported, const TimelineIndex& timelines,
                          ClusterHealth& health);

// Releases only clones in `named_earlier`, which had their names before the reports were taken. The
// digests of a PG also agree while none of its members has the clone yet.
std::vector<InstallStep> PlanReleases(ClusterId cluster, const ClusterHealth& health,
                                      const std::set<TimelineId>& named_earlier);

}  // namespace hexad::compute
