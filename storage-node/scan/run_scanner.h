// A node's part of parallel query: runs a program over pages, and makes the run's result
// (quorum/scan/format.h). This class is all that the rest of the node knows of PostgreSQL.
//
// A node knows nothing of transactions. So it returns rows only from a page that is all-visible. Of any
// other it says that no row version matches, or leaves the page to the server. It does the same with
// whatever it does not understand, so a result is never short.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "quorum/scan/format.h"
#include "storage-node/scan/heap_page.h"
#include "storage-node/scan/program.h"

namespace hexad::storage_node::scan {

// Not thread-safe. REQUIRES: the program outlives it.
class RunScanner {
 public:
  explicit RunScanner(const Program& program);

  // The next page of the run. Any bytes will do.
  void Add(std::string_view page);
  std::string Result() const;

 private:
  // What pages contribute. Either part stays empty.
  struct Matches {
    uint64_t count = 0;
    std::string rows;
    std::vector<ScanTotals> totals;  // one for each wanted column
  };

  // Returns the verdict. With kScanComplete, `page_` has the matches.
  uint8_t Scan(const HeapPage& page);
  void TakeRow(uint16_t item);
  // False if the page's rows do not fit.
  bool KeepPage();

  const Program& program_;
  std::vector<StoredValue> row_;
  std::string verdicts_;
  Matches page_;
  Matches run_;  // of the pages with kScanComplete; at most kScanMaxRowBytes of rows
};

}  // namespace hexad::storage_node::scan
