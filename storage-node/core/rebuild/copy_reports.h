// Describes a segment's copies for the health survey (quorum/copy_report.h).
#pragma once

#include "quorum/node_messages.h"
#include "storage-node/core/segment_timelines.h"

namespace hexad::storage_node {

// Sets `copies` and `unlisted_digest`.
void ReportCopies(const SegmentTimelines& timelines, Instant now, quorum::SegmentReport& report);

quorum::CopiesPage ListCopies(const SegmentTimelines& timelines, TimelineId after, Instant now);

}  // namespace hexad::storage_node
