// `hexad bench scrub`: what it costs commits that every node verifies what it holds, all the time.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "cli/session.h"

namespace hexad::cli {

struct ScrubBenchOptions {
  double seconds = 5;  // of each run
  uint64_t rounds = 5;
  uint32_t depth = 64;    // MTRs in flight
  std::string html = {};  // a file for the report; empty: none
  bool force = false;
};

// Each round writes twice for `seconds`, with the scrub and without, in turn; the storage nodes are
// started anew for each run, and scrub in the end. Prints commit latencies and the ratio of their
// p99. CANCELLED if interrupted.
absl::Status RunScrubBench(const Session& session, const ScrubBenchOptions& options);

}  // namespace hexad::cli
