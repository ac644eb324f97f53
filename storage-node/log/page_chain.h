// A page under construction: records go on in history order, each once, along its page chain.
// Internal to reading (page_builder.cc) and coalescing (page_coalescer.cc).
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "quorum/log/boxcar.h"
#include "storage-node/log/plans.h"

namespace hexad::storage_node {

bool InRanges(const std::vector<LsnRange>& ranges, TimelineId timeline, Lsn lsn);

// The smallest version that stores `bytes` as the page at `lsn`: an empty image for zeros, a record
// image if LZ4 shrinks it, and otherwise a plain image.
PutVersion ImageOf(const CoalescePlan& plan, PageNo page, Lsn lsn, std::string bytes);

// What a page is made of: versions, and records of hot logs that may be in none of them yet. Of a
// clone's ancestor, these may belong between two versions.
struct PageMaterial {
  const std::vector<PageVersion>& versions;
  const std::vector<LsnRange>& visible;
  std::span<const PageRecord> records;
};

class PageChain {
 public:
  // `truncated_at`: a truncate, None() if there was none. The first record after it names it, or
  // what it cut off.
  PageChain(PageNo page, uint32_t page_size, Lsn truncated_at)
      : page_(page), page_size_(page_size), truncated_at_(truncated_at) {}

  // DATA_LOSS: a hole in the chain, or bytes that are no version. Of a run, what `visible` does not
  // see does not count.
  absl::Status Apply(const PageMaterial& material);
  // A record at or below at() was applied before, in an image or a run.
  absl::Status Apply(const quorum::RecordView& record);

  Lsn at() const { return at_; }  // the last record that was applied
  const std::string& Page();
  std::string Take();

 private:
  absl::Status StartFrom(const PageVersion& image);
  absl::Status Apply(std::string_view encoded);

  PageNo page_;
  uint32_t page_size_;
  std::string bytes_;  // empty: nothing applied yet, so zeros
  Lsn at_;
  Lsn truncated_at_;
  bool is_hole_ = false;  // it began with one (page_hole.h), and no record has replaced it
};

// The last record of a run that is seen: an ancestor's run may go on above the fork, with LSNs that
// mean other records here.
absl::StatusOr<Lsn> LastOfRun(const PageVersion& run, const std::vector<LsnRange>& visible);

}  // namespace hexad::storage_node
