// When the epochs of a history began and ended, and when they left their parents.
#pragma once

#include <cstdint>

#include "cli/history_tree.h"
#include "control/volume_view.h"

namespace hexad::cli {

// The commit time at that LSN: of the newest commit at or before it. 0: nobody can tell.
int64_t TimeAt(control::VolumeView& view, uint64_t lsn);

// Epochs of a compute that has ended since began, as far as anybody knows, with their first commit.
// Those without a visible commit have no time. Asks the segments, for the newest epochs only.
void AddTimes(control::VolumeView& view, EpochNode& root);

}  // namespace hexad::cli
