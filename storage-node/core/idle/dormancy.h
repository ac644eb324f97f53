// When a copy becomes dormant, so that periodic work skips it (docs/internals/protocol.md, "Gossip").
//
// Any change makes it active again, and so does a peer's summary that stays different. Rejected: a
// longer period for idle copies. The work would still grow with PGs times clones.
#pragma once

#include "storage-node/core/segment_timelines.h"

namespace hexad::storage_node {

// It has no log or pages of its own, so a sweep would find nothing.
bool IsEmptyClone(const SegmentTimeline& timeline);
// No writer has begun an epoch in it, as far as this member knows.
bool IsUnopenedClone(const SegmentTimeline& timeline);

// It knows of log that it lacks.
bool IsBehind(const SegmentTimeline& timeline);
// Polling peers would bring nothing: one of them has the same state, or there is no log to miss.
bool IsConfirmed(const SegmentTimelines& timelines, const SegmentTimeline& timeline);

// False for every dormant copy.
bool HasPendingWork(const SegmentTimelines& timelines, const SegmentTimeline& timeline);
// Call after a timer's check for a sweep has found none due.
void SuspendIfIdle(SegmentTimelines& timelines, TimelineId id, Instant now);

}  // namespace hexad::storage_node
