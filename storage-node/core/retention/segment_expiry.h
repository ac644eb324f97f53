// A segment's part in expiring the history of volumes that have no writer (docs/internals/forks.md).
#pragma once

#include <map>
#include <optional>

#include "quorum/node_messages.h"
#include "storage-node/core/segment_outlet.h"
#include "storage-node/core/segment_timelines.h"

namespace hexad::storage_node {

using ExpiringVolumes = std::map<TimelineId, quorum::ExpireHistory::Volume>;

std::optional<quorum::RetentionReport> ReportRetention(const SegmentTimeline& timeline);

// Skips volumes that have a writer, a later promise or a write under way; the repairer repeats its
// command.
void ExpireVolumes(const ExpiringVolumes& volumes, SegmentTimelines& timelines, SegmentOutlet& out);

// Stores the last VDL, which no boxcar carries:
// - In the first PG, once the writer has left. R cannot rise above it.
// - In the others, once a copy's last record has expired. Other PGs then forget which LSNs they had,
//   and only this VDL tells a recovery from quorum loss that the copy was idle and not stale.
void StoreVdlOfIdleCopies(SegmentTimelines& timelines, SegmentOutlet& out);
bool HasVdlToStore(const SegmentTimelines& timelines, const SegmentTimeline& timeline);

}  // namespace hexad::storage_node
