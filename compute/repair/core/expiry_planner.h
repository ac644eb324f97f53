// Decides which history of volumes without a writer has expired. It takes the writer's two steps, one
// per survey: store R in the first PG, then send the R of a write quorum as PGMRPL (docs/internals/forks.md).
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "compute/repair/core/health.h"
#include "quorum/sets/commit_ages.h"

namespace hexad::compute {

class ExpiryPlanner {
 public:
  // A writer has its retention window to reconnect, but from 1 to 30 periods. An unchanged order is
  // repeated after `period`, because nodes do not store PGMRPL.
  explicit ExpiryPlanner(Duration period) : period_(period) {}

  // The order that is due, for all nodes. REQUIRES: `health` is AssessHealth(view).
  std::optional<quorum::ExpireHistory> Plan(const ClusterView& view, const ClusterHealth& health,
                                            Instant now);
  // Of the last plan: volumes that have had no commit for a retention window since a backtrack. Each needs
  // an empty commit, so that its branch can expire. After a failure, it is listed again a window later.
  const std::vector<std::string>& need_commit() const { return need_commit_; }

 private:
  struct Watched {
    EpochId epoch;
    quorum::CommitAges ages;
    Instant idle_since = Instant::Never();
    Instant needs_commit_since = Instant::Never();
  };

  Duration period_;
  std::map<TimelineId, Watched> watched_;
  std::vector<quorum::ExpireHistory::Volume> ordered_;
  std::vector<std::string> need_commit_;
  Instant ordered_at_;
  Instant available_at_;  // the last survey that found a write quorum in every PG
  bool is_paused_ = false;
};

}  // namespace hexad::compute
