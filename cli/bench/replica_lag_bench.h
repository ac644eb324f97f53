// `hexad bench replica-lag`: how far volume replicas trail their writer, by write rate (as table 4 of
// Verbitski 2017; docs/guides/benchmarks.md).
#pragma once

#include <cstdint>
#include <vector>

#include "absl/status/status.h"
#include "cli/session.h"

namespace hexad::cli {

struct ReplicaLagOptions {
  uint32_t replicas = 15;
  std::vector<uint64_t> rates = {100, 1'000, 2'000, 5'000, 10'000};  // commits per second
  double seconds = 5;                                                // at each rate
  bool force = false;
};

// DATA_LOSS if a replica reads a wrong page; CANCELLED if interrupted.
absl::Status RunReplicaLagBench(const Session& session, const ReplicaLagOptions& options);

}  // namespace hexad::cli
