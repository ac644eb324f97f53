// The writes with which a rebuild changes a timeline's metadata. Each updates the segment's memory
// once it is durable, even if the rebuild was abandoned meanwhile. None lowers a promise.
// REQUIRES: no other history of the timeline is being written.
#pragma once

#include <optional>

#include "storage-node/core/fill_site.h"
#include "storage-node/core/fill_target.h"

namespace hexad::storage_node {

// Adopts the peers' history and manifest. Nothing if neither is newer.
std::optional<FillSite::Task> WriteHistory(FillSite& site, const WantedTimeline& wanted);

// Stops serving what the staged snapshot lacks: reads below its GC floor, and the head if the
// timeline was dropped.
FillSite::Task WriteFloor(FillSite& site, SegmentTimeline& own);

// With `batch`, the staged timeline replaces the stored one, or becomes visible.
FillSite::Task WriteSnapshot(FillSite& site, const WantedTimeline& wanted, StoreBatch batch);
FillSite::Task WriteNewCopy(FillSite& site, const WantedTimeline& wanted, StoreBatch batch);

}  // namespace hexad::storage_node
