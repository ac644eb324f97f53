// The report of a bench: tables for the terminal, and the page that --html writes.
#pragma once

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "cli/bench/run_page.h"
#include "cli/session.h"
#include "cli/table.h"

namespace hexad::cli {

struct FigureTable {
  std::vector<Column> columns;
  std::vector<std::vector<std::string>> rows = {};

  void Print(bool colour) const;  // to stdout
  RunPage::TextTable ForPage() const;
};

// Adds the session's command to the page, writes it, and says where. Does nothing if `file` is
// empty.
absl::Status WriteReportPage(const Session& session, RunPage page, const std::string& file);

// The check of --html and --svg. Empty, unless `file` is a regular file that holds something other
// than a report or diagram of Hexad's.
std::string WhyNotReplaceable(const std::string& file);

}  // namespace hexad::cli
