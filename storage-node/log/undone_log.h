// Lets a PG that gets no more records pass what a backtrack has undone (docs/internals/forks.md).
//
// The GC floor never exceeds the coalesced mark, and the mark moves with the PG's own records. A PG
// that only the undone log used would therefore keep that branch for ever. So the mark may also
// move to the end of the unused LSNs before a backtrack's epoch, where no history has a record.
#pragma once

#include "storage-node/log/timeline_log.h"

namespace hexad::storage_node {

// That LSN for the newest backtrack that has expired, if the head is complete up to it and the mark
// is below it. Otherwise None().
Lsn EndOfUndoneLog(const TimelineLog& log);

}  // namespace hexad::storage_node
