// Runs a sweep on the segment store. log/page_gc.h decides what is deleted.
#pragma once

#include "storage-node/work/plan_runner.h"

namespace hexad::storage_node {

// Stores the plan's floor, drops versions and log in ordered writes of about `write_bytes`, and
// reclaims their space. It may stop after any write. Damaged versions stay for the scrub, and a disk
// without space for images still gets the drops.
absl::StatusOr<CoalesceRun> RunSweep(SegmentStore& store, const CoalescePlan& plan,
                                     size_t write_bytes);

}  // namespace hexad::storage_node
