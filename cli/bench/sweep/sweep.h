// hexad bench sweep: what each write quorum costs, healthy and under faults, on a cluster of its
// own (docs/guides/benchmarks.md).
#pragma once

#include <string>

#include "absl/status/status.h"
#include "cli/bench/sweep/sweep_plan.h"
#include "cli/session.h"

namespace hexad::sweep {

// Prints the result, and writes the report to `html` unless that is empty. The session's folder is
// not used.
absl::Status RunSweep(const cli::Session& session, const SweepOptions& options,
                      const std::string& html);

}  // namespace hexad::sweep
