// The run table: the runs that wrote to a volume, and how much of each was there when the next one
// started. It is what lets an overwritten MTR count as present.
//
// A run's writes follow from its layout and its length, so the table says which record belongs in
// every slot. Before a run overwrites anything it reads those pages, notes where its predecessor
// ended and whether any record is absent, and commits the table. The table is part of the volume, so
// a backtrack, a clone or a restored copy has the table that matches its pages.
//
// It occupies the first pages. Each starts with "HXRT"; the rest of them, joined, is (little-endian):
//
//   u64 XXH3 of the following fields, u64 complete_from, u32 count, count x Run (52 bytes), zeros
#pragma once

#include <cstdint>
#include <limits>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "bench/workload/workload_record.h"

namespace hexad::workload {

struct ScannedPage {
  std::vector<WorkloadRecord> records;  // by offset
  size_t used_bytes = 0;                // only zeros follow
  std::string table_bytes;              // the page itself, if it is part of a run table
};
using ScannedPages = std::map<PageNo, ScannedPage>;

ScannedPage ScanPage(PageNo page, std::string_view bytes);

// MTR n, counted from 0, writes one slot on each page of group n % groups.
struct Run {
  static constexpr uint64_t kNoHole = std::numeric_limits<uint64_t>::max();

  uint64_t id = 0;  // random, because LSNs and epoch numbers repeat after a restore
  uint64_t first_sequence = 0;
  uint64_t mtrs = 0;              // one more than the highest MTR that was found
  uint64_t first_hole = kNoHole;  // the lowest MTR below `mtrs` that lacked a record
  uint32_t first_page = 0;
  uint32_t groups = 1;
  uint32_t records_per_mtr = 1;
  uint32_t record_bytes = kMinRecordBytes;
  uint32_t slots = 1;  // per page

  uint64_t end_page() const { return first_page + uint64_t{groups} * records_per_mtr; }
  // Without its checksum.
  WorkloadRecord RecordOf(uint64_t n, uint32_t position) const;
  bool Wrote(const WorkloadRecord& record) const;
};

class RunTable {
 public:
  // A table that is absent, damaged or not fully among `pages` loads as empty.
  static RunTable Load(const ScannedPages& pages);
  static uint32_t PagesFor(size_t runs, uint32_t page_size);
  std::vector<std::string> Encode(uint32_t page_size) const;

  // Sets the last run's `mtrs` and every run's `first_hole` from pages of one read point. Returns
  // the pages that lack a record.
  std::set<PageNo> Audit(const ScannedPages& pages);
  // REQUIRES: the pages of the last run and all pages below run.end_page() were audited.
  void Append(const Run& run);

  const std::vector<Run>& runs() const { return runs_; }
  // True if a run that logged this sequence on this volume must be listed. False if another
  // program's data on page 0 may have replaced the table that listed it.
  bool IsCompleteAt(uint64_t sequence) const { return sequence >= complete_from_; }

 private:
  bool AuditPage(PageNo page, const ScannedPage& scanned);

  std::vector<Run> runs_;  // oldest first
  uint64_t complete_from_ = std::numeric_limits<uint64_t>::max();
};

}  // namespace hexad::workload
