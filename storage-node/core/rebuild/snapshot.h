// Chooses the peers whose page store may take the place of a member's own. A snapshot is a peer's
// page store for one timeline, up to that peer's coalesced LSN.
#pragma once

#include <cstddef>
#include <vector>

#include "absl/status/statusor.h"
#include "storage-node/core/fill_target.h"

namespace hexad::storage_node {

struct SnapshotPlan {
  CoalescedMark mark;           // of the first source, with a GC floor that all sources can serve
  std::vector<NodeId> sources;  // never empty
  // What clones see of the timeline, as far as the snapshot includes it: all that is inherited here.
  std::vector<quorum::Inherited> clones;
  Lsn needed;  // a snapshot with a lower mark would lose records that are coalesced here
};

// Retries put each source first in turn. UNAVAILABLE if no peer's snapshot is safe to use.
absl::StatusOr<SnapshotPlan> PlanSnapshot(const WantedTimeline& wanted, const Survey& survey,
                                          const SegmentTimelines& here, size_t attempt);

// What the live clones in this segment see of a timeline.
std::vector<quorum::Inherited> InheritedHere(const SegmentTimelines& here, TimelineId ancestor);

}  // namespace hexad::storage_node
