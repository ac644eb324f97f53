// Carrying out the core's plans on the segment store (core/plans.h). Any thread; no locks, no core.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "absl/status/statusor.h"
#include "quorum/messages.h"
#include "storage-node/log/plans.h"
#include "storage-node/log/timeline_usage.h"
#include "storage-node/store/segment_store.h"

namespace hexad::storage_node {

// The page as the plan asks. DATA_LOSS: bytes here fail their checksum, or the history has a hole.
absl::StatusOr<quorum::PageRead> RunRead(const SegmentStore& store, const ReadPlan& plan);
// `next` reads a page shortly after that of `plan`, on the same history.
bool Continues(const ReadPlan& plan, const ReadPlan& next);
// How many plans from the first on one RunReads should take: a run of neighboring pages, or so few
// others that the store caches them. REQUIRES: at least one.
size_t PlansReadTogether(std::span<const ReadPlan> plans);
// RunRead for each, with one look at the store. REQUIRES: at least one; all of one PG and history.
std::vector<absl::StatusOr<quorum::PageRead>> RunReads(const SegmentStore& store,
                                                       std::span<const ReadPlan> plans);

// Part of the hot log, for gossip or for an opening.
struct LogRun {
  std::vector<BytesRef> boxcars;  // verified, by first LSN, kMaxLogPartBytes at most together
  bool more = false;              // ask again after the last one
  int damaged = 0;                // boxcars left out because their bytes fail a check
  Lsn next;                       // if there is more: the first LSN of the next boxcar
};
quorum::LogPart PartOf(const LogPlan& plan, LogRun run);
absl::StatusOr<LogRun> RunLog(const SegmentStore& store, const LogPlan& plan);

// The commits around the plan's target. DATA_LOSS: an entry of the chain index is damaged.
absl::StatusOr<quorum::CommitFound> RunFind(const SegmentStore& store, const FindPlan& plan);

// Moves the plan's records into the page store, page by page, in ordered writes of `write_bytes` or
// so; the plan's `start` comes first, its `finish` last. Whatever error
// comes, the hot log is still there, and the plan may be carried out again. A sweep goes to RunSweep.
struct CoalesceRun {
  uint64_t bytes = 0;     // of versions written
  int damaged_pages = 0;  // kept as they are, see CoalescePage
  absl::Status damage;    // what is wrong with the last of them
  std::optional<SweepResult> swept;
};
// A write with large values costs a flush of a value file.
inline constexpr size_t kCoalesceWriteBytes = size_t{2} << 20;
// Commits wait while RocksDB takes a write's keys and small values.
inline constexpr size_t kCoalesceWriteOps = 512;
absl::StatusOr<CoalesceRun> RunCoalesce(SegmentStore& store, const CoalescePlan& plan,
                                        size_t write_bytes = kCoalesceWriteBytes);

}  // namespace hexad::storage_node
