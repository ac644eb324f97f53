// I10: no segment gives up versions that a read of the newest writer still needs: its GC floor is
// at or below the lowest read point that this writer holds (PGMRPL; Verbitski 2018, section 3.4).
// Read points of a writer that was replaced count no more: it is told so when it reads.
#pragma once

#include <map>
#include <set>
#include <utility>

#include "tests/sim/checker.h"

namespace hexad::sim {

// And none gives up what a fork may need: no segment's floor lies above the floor R of every
// manifest that a write quorum of the first PG has kept (docs/internals/forks.md).
// Nor does a floor pass a read hold that its segment granted, even across a restart. A hold that is
// not renewed stops capping the floor.
class GcFloorChecker : public Checker {
 public:
  explicit GcFloorChecker(TimelineRoot root = {}) : root_(root) {}

  std::string name() const override { return "I10 GC floor"; }
  void See(const Event& event) override;
  void Look(const WorldView& world) override;

 private:
  Lsn HighestKept() const;
  void OnExpiry(const quorum::ExpireHistory& order);
  void TrackHolds(const Event& event);
  void CheckHolds(NodeIndex disk, const storage_node::SegmentDescription& segment);
  void CheckExpiredHolds(NodeIndex disk, const storage_node::SegmentDescription& segment);

  struct Hold {
    Lsn read_point;
    Instant until;  // it lasts at least this long
    Instant at_most_until;
  };
  using Segment = std::pair<NodeIndex, PgId>;

  const TimelineRoot root_;
  size_t write_ = 4;                        // of the first PG
  std::map<NodeIndex, Lsn> retained_from_;  // the highest R that each node has ever kept
  EpochId newest_;
  ProcessId writer_ = 0;
  Lsn found_;                                          // R as that writer found it
  std::map<ProcessId, Lsn> lowest_;                    // None(): it holds no read point
  std::map<Segment, std::map<uint64_t, Hold>> holds_;  // by holder
  std::map<Segment, Instant> explained_at_;            // when a live hold last explained its cap
  bool healed_ = false;                                // no node is paused any more
  Duration longest_ttl_ = kSimHoldTtl;
  std::set<NodeIndex> waived_;
  bool backtracked_ = false;  // a segment that lacks an expired branch ignores holds
  Instant looked_at_;
};

}  // namespace hexad::sim
