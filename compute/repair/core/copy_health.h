// Decides which copies of one PG are healthy, by comparing its members' reports.
//
// Members report at slightly different times, so under load their logs never end at the same record.
// A copy is therefore healthy if it has all log that may have been acknowledged, or if it keeps up
// with a writer that is adding more.
#pragma once

#include "compute/repair/core/health.h"
#include "compute/repair/core/timeline_index.h"

namespace hexad::compute {

// Fills `healthy`, `readable`, and each member's copies. REQUIRES: the members' states are set.
void AssessCopies(const ClusterView& view, const TimelineIndex& timelines,
                  const SegmentsOfPg& segments, PgHealth& pg);

}  // namespace hexad::compute
