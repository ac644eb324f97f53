// Decides which acknowledged MTRs a volume's pages prove.
//
// An MTR is present if its records are on the pages. A later record in their place proves nothing by
// itself: the MTR may have been lost first. It counts only if the run table (run_table.h) says that
// the MTR's run got that far without a hole. Where no table can know the run, it counts only if a
// later MTR of the same run and epoch is still on its page.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "bench/workload/ack_log.h"
#include "bench/workload/run_table.h"

namespace hexad::workload {

// acked = present + undone + missing + unproven.
struct AckVerdict {
  uint64_t acked = 0;  // lines of the log
  uint64_t present = 0;
  uint64_t undone = 0;  // by a backtrack
  uint64_t missing = 0;
  uint64_t unproven = 0;      // overwritten, and nothing shows whether they were there until then
  uint64_t partial_mtrs = 0;  // records whose MTR lacks another record
  uint64_t records = 0;       // valid records found
  std::vector<std::string> examples = {};  // the first few losses, for people
  bool lost_data() const { return missing > 0 || partial_mtrs > 0; }
  bool ok() const { return !lost_data() && unproven == 0; }
};

// `lines` are in the log's order; `pages` were read at one read point.
AckVerdict ProveAcks(const std::vector<AckLine>& lines, const ScannedPages& pages);

}  // namespace hexad::workload
