// Which forks a timeline's page store can serve (docs/internals/forks.md). Garbage collection keeps what the
// local clones read, so below the GC floor only their forks are readable. A timeline never reuses
// an LSN, so a fork point identifies a history.
#pragma once

#include <vector>

#include "absl/status/status.h"
#include "storage-node/log/timeline_log.h"

namespace hexad::storage_node {

// The forks of the log's clones, by LSN and without duplicates.
std::vector<quorum::ForkPoint> ForksOf(const TimelineLog& log);

// A history along which the log keeps all that `fork` reads, as far as it has arrived; nullptr if
// some of it may have been collected. Valid until the log changes.
const quorum::Path* HistoryOfFork(const TimelineLog& log, quorum::ForkPoint fork);

// OUT_OF_RANGE unless the log keeps them all. Only then may its versions replace those of a peer
// with these forks.
absl::Status CheckForksKept(const TimelineLog& log, const std::vector<quorum::ForkPoint>& forks);

// The last record that one of them reads; None() if there is none.
Lsn LastTail(const std::vector<quorum::ForkPoint>& forks);

}  // namespace hexad::storage_node
