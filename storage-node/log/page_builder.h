// Materialising pages: the log applied (Verbitski 2017, section 3.2: pages are a cache of it).
// Pure functions over what a plan and the store give.
#pragma once

#include <optional>
#include <vector>

#include "absl/status/statusor.h"
#include "quorum/messages.h"
#include "storage-node/log/plans.h"
#include "storage-node/log/store_batch.h"

namespace hexad::storage_node {

// The page as the plan asks. `versions` as SegmentStore::ReadVersions gives them for plan.visible.
// DATA_LOSS if a record's page_prev contradicts what was applied before it: a hole in the history.
absl::StatusOr<quorum::PageRead> BuildPage(const ReadPlan& plan,
                                           const std::vector<PageVersion>& versions);

// The plan's visible records, per page, by page number. Truncates are no page's work: a page that
// only was truncated does not appear.
// REQUIRES: the plan outlives what comes back.
PlanWork GroupByPage(const CoalescePlan& plan);

// What the store holds of a page before a coalescing, as SegmentStore::ReadVersions gives it.
struct StoredPage {
  absl::StatusOr<std::vector<PageVersion>> head;  // along plan.head
  // Along plan.visible, if that is more: of what branches and clones see.
  std::optional<absl::StatusOr<std::vector<PageVersion>>> all = std::nullopt;
};

// Where the versions go. A page that every commit changes has more of them than one write should
// hold: the node's own writes wait for it.
struct PageOutput {
  StoreBatch batch;

  virtual ~PageOutput() = default;
  // `batch` may be written and cleared here: a coalescing that ends after it is gone on with by the
  // next one.
  virtual void MayEndWrite() {}
};

// Whether the page's first record replaces it. If no version is stored at or above that record,
// CoalescePage then needs no stored versions.
bool StartsWithImage(const CoalescePlan& plan, const PageWork& work);

// Whether CoalescePage would build on the image in `stored.head`. If not, the versions of
// SegmentStore::ReadRuns are enough for it, as they always are for this function and for `stored.all`.
bool NeedsStoredImage(const CoalescePlan& plan, const PageWork& work, const StoredPage& stored);

// The versions to write for one page, appended to `out`; only a sweep drops any. Records at or
// below plan.floor are left out if a later one there replaces the page, and merged into an image
// once their bytes exceed a quarter of the page. The rest become runs, so that every read point
// above the floor stays exact, with an image beside them wherever the head's chain since the last one
// is longer than four pages: a read applies two pages' worth of records, and at most one coalescing's
// more. A record that replaces the page is an image by itself. An image never hides part of a run.
//
// One bad page does not stop the log: whatever is wrong with its versions or its chain, its records
// are written as runs, nothing is merged, and reads of it go on reporting DATA_LOSS. The
// status says what is wrong, for people; `out` is complete either way.
absl::Status CoalescePage(const CoalescePlan& plan, const PageWork& work, const StoredPage& stored,
                          PageOutput& out);

}  // namespace hexad::storage_node
