// hexad dynamodb export: one state of a table, as files.
//
// It reads the volume's pages from the nodes, not through the API. So it does not load the compute, and its
// read hold keeps the state for as long as it takes.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "cli/session.h"

namespace hexad::cli {

struct ExportOptions {
  std::string table;
  std::string path;
  std::string at;  // empty: now
};

absl::Status RunExport(const Session& session, const std::string& volume,
                       const ExportOptions& options);

}  // namespace hexad::cli
