// hexad bench write: redo at full speed into a volume of its own, and what it cost.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "bench/workload/write_workload.h"
#include "cli/session.h"

namespace hexad::cli {

struct WriteBenchOptions {
  std::string volume = "bench";
  double seconds = 10;
  double warmup_seconds = 0;
  workload::WriteOptions write;
  std::string html;  // a file; empty: none
  bool keep_going = false;
  bool progress = false;  // also if stderr is no terminal
  bool with_floor = false;
  bool force = false;
};

absl::Status RunWriteBench(const Session& session, const WriteBenchOptions& options);

}  // namespace hexad::cli
