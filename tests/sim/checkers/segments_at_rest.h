// Tells the checkers of disk space when a segment has come to rest, after all faults have ended.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "tests/sim/checker.h"

namespace hexad::sim {

inline constexpr Duration kSweepPeriod = Duration::Millis(300);
// A segment that has not changed for this long is at rest. The node waits for two equal checks, and
// also compares what the checker cannot see, such as the log that peers need.
inline constexpr Duration kSpaceRest = Duration::Millis(2400);
// Long enough for gossip to bring every peer's SCL as well.
inline constexpr Duration kLogRest = Duration::Seconds(7);

struct RestingSegment {
  NodeIndex node = 0;
  std::vector<storage_node::SegmentDescription> copies;
  std::map<TimelineId, quorum::PgPath> live;  // the stored histories
};

class SegmentsAtRest {
 public:
  explicit SegmentsAtRest(Duration rest) : rest_(rest) {}

  void See(const Event& event);
  // Those that have come to rest since the last call. A segment that copies, or is copied, has not.
  std::vector<RestingSegment> Look(const WorldView& world);
  // The segments of the PG that are at rest, as of the last Look.
  std::vector<RestingSegment> Members(PgId pg) const;

 private:
  struct Unchanged {
    std::string state;
    Instant check_at;
    std::optional<RestingSegment> resting = {};  // since `check_at`
  };

  const Duration rest_;
  bool healed_ = false;
  std::map<std::pair<NodeIndex, PgId>, Unchanged> segments_;
};

}  // namespace hexad::sim
