// Follows the rebuild of the new disks, and judges which volumes can open. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "compute/repair/core/health.h"
#include "control/recovery/plan.h"

namespace hexad::control {

// OK if each of the volume's PGs has a write quorum of complete copies. UNAVAILABLE if it lacks
// nodes, space or time. DATA_LOSS if the rebuilds have ended without these copies.
absl::Status CheckCopies(const compute::ClusterHealth& health, const PlannedVolume& volume);

class RebuildWatch {
 public:
  explicit RebuildWatch(Instant now) : progressed_at_(now) {}

  // False once the volumes' PGs are rebuilt, or have stopped making progress.
  bool ShouldWait(const compute::ClusterHealth& health, const std::vector<PlannedVolume>& volumes,
                  Instant now);

  uint64_t segments() const { return segments_; }
  uint64_t rebuilding() const { return rebuilding_; }

 private:
  // A rebuild that starts over repeats its work, so only a new maximum is progress.
  struct Reached {
    uint64_t verified_pages = 0;
    uint64_t bytes = 0;
    uint64_t log = 0;
    uint64_t ended = 0;
  };
  void Measure(const compute::PgHealth& pg, Instant now);

  std::map<std::pair<PgId, size_t>, Reached> reached_;
  Instant progressed_at_;
  uint64_t segments_ = 0;
  uint64_t rebuilding_ = 0;
};

}  // namespace hexad::control
