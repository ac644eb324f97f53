// A segment's part in expiring the history of volumes that have no writer (docs/retention.md).
#pragma once

#include <map>
#include <optional>

#include "quorum/node_messages.h"
#include "storage-node/core/segment_outlet.h"
#include "storage-node/core/segment_timelines.h"

namespace hexad::storage_node {

using ExpiringVolumes = std::map<TimelineId, quorum::ExpireHistory::Volume>;

std::optional<quorum::RetentionReport> ReportRetention(const SegmentTimeline& timeline);

// Does what is possible now; the repairer repeats its order.
void ExpireVolumes(const ExpiringVolumes& volumes, SegmentTimelines& timelines, SegmentOutlet& out);

// Stores the VDL of each copy whose last record has expired. Other PGs then forget which LSNs they
// had, and only this VDL tells a recovery from quorum loss that the copy was idle and not stale.
void StoreVdlOfIdleCopies(SegmentTimelines& timelines, SegmentOutlet& out);

}  // namespace hexad::storage_node
