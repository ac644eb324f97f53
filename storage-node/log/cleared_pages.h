// Pages that were cleared give their storage back: once the GC floor has passed a clear, nobody reads
// what the page held before, and it is dropped. A page that is cleared need never be written again,
// so a segment remembers which ones wait for the floor.
//
// The coalescing that folds a clear stores the page's number, if the clear lies above the floor. There
// is one entry for each stretch of its log, so that one step looks at a bounded number of pages, and
// the segment's mark lists the stretches (segment_state.h). An entry lies in the page store as an image of
// a page that no volume has, under its stretch's last LSN, as an entry of the chain index does.
#pragma once

#include <map>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "storage-node/log/plans.h"
#include "storage-node/log/store_batch.h"

namespace hexad::storage_node {

inline constexpr PageNo kClearedPages{0xfffffffe};
// A stretch ends with the boxcar that fills it. A step takes stretches, or boxcars, until it has so many
// pages: some twenty microseconds each, for which other log waits.
inline constexpr uint64_t kPagesOfStretch = 4096;
inline constexpr uint64_t kPagesOfStep = 16384;

// A record that leaves nothing but zeros.
bool IsClear(const quorum::RecordView& record);
// The last one of a page's; None() if there is none.
Lsn LastClear(const PageWork& work);

// What the hot log clears, by boxcar.
class HotClears {
 public:
  void Add(const quorum::BoxcarHeader& boxcar, uint32_t pages);
  void Forget(Lsn first_lsn);
  uint64_t Of(Lsn first_lsn) const;
  // Stretches of these boxcars that clear something above the floor.
  std::vector<ClearedStretch> Above(Lsn floor, const std::vector<quorum::Boxcar>& boxcars) const;
  // Do the boxcars that lie wholly at or below the floor clear more than so many pages?
  bool HasMoreThan(uint64_t pages, Lsn floor) const;

 private:
  struct Cleared {
    Lsn last_lsn;
    uint32_t pages = 0;
  };
  std::map<Lsn, Cleared> boxcars_;  // by first LSN; those that clear nothing are not in it
  uint64_t pages_ = 0;
};

// The first stretches that lie wholly at or below the floor: as many as one step may take.
std::vector<ClearedStretch> PassedBy(Lsn floor, const std::vector<ClearedStretch>& waiting);

// Gathers the entries of a plan's stretches, page by page in their order.
class ClearedEntries {
 public:
  // `plan` must outlive it.
  explicit ClearedEntries(const CoalescePlan& plan) : plan_(plan), pages_(plan.cleared.size()) {}

  // REQUIRES: a record of the plan's clears the page at `cleared`, above the floor.
  void Add(PageNo page, Lsn cleared);
  void Put(StoreBatch& out) const;

 private:
  const CoalescePlan& plan_;
  std::vector<std::vector<PageNo>> pages_;  // by stretch
};

// INVALID_ARGUMENT unless the bytes are an entry of at most so many pages.
absl::StatusOr<std::vector<PageNo>> DecodeClearedPages(std::string_view bytes, uint64_t most);

}  // namespace hexad::storage_node
