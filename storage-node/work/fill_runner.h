// Carrying out a fill's plans on the segment store (log/plans.h). Any thread; no locks, no core.
#pragma once

#include "absl/status/statusor.h"
#include "quorum/fill_messages.h"
#include "storage-node/log/plans.h"
#include "storage-node/store/segment_store.h"

namespace hexad::storage_node {

// DATA_LOSS: versions that were asked for fail their checksum. A damaged page has a digest that says
// so, and a damaged boxcar is left out.
absl::StatusOr<quorum::FillPart> RunFill(const SegmentStore& store, const FillPlan& plan);

}  // namespace hexad::storage_node
