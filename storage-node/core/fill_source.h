// A whole member's side of a fill: what it plans to give a joining disk, and what it refuses.
#pragma once

#include <variant>
#include <vector>

#include "quorum/fill_messages.h"
#include "storage-node/core/segment_timelines.h"
#include "storage-node/log/plans.h"

namespace hexad::storage_node {

// kOutOfRange: this member does not have that. Asked for pages that are still log here, it coalesces
// soon. REQUIRES: RefuseMembership has let the question pass.
std::variant<FillPlan, quorum::Refused> PlanFill(SegmentTimelines& timelines,
                                                 const quorum::FillAsk& ask, size_t part_bytes);
// After the plan was carried out: was nothing merged away or dropped meanwhile?
bool MayServeFill(const SegmentTimelines& timelines, const FillPlan& plan);

// How to build the pages that digests are asked of. REQUIRES: the log keeps `ask.forks`.
std::vector<ReadPlan> PlanPages(const SegmentTimelines& timelines, const TimelineLog& log,
                                const quorum::Envelope& to, const quorum::AskDigests& ask);

}  // namespace hexad::storage_node
