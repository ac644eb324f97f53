// The read holds of one segment (docs/internals/forks.md). The lowest hold of a timeline caps its GC floor.
// Holds are not stored: losing one can fail a read with OUT_OF_RANGE, but never changes a page.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "quorum/base/instant.h"
#include "quorum/messages.h"
#include "storage-node/core/segment_timelines.h"

namespace hexad::storage_node {

class SegmentHolds {
 public:
  // A hold lapses once the segment has received this much log since PGMRPL passed its read point.
  static constexpr uint64_t kMaxLogBytes = uint64_t{4} << 30;
  static constexpr size_t kMaxHolders = 4096;  // per timeline
  static constexpr size_t kMaxNamedReaders = 8;

  explicit SegmentHolds(SegmentTimelines& timelines) : timelines_(timelines) {}

  // Grants, moves or releases the poll's hold. REQUIRES: it has one, and its timeline is alive.
  quorum::ReadHold Take(const quorum::Poll& poll, Instant now);
  void CountLog(TimelineId timeline, uint64_t bytes);
  // Readers may have unknown holds on the timelines that exist now. Their floors do not rise until
  // `length` after the next Advance.
  void StartGrace(Duration length);
  // Ends the holds and the grace period that are over. A low disk ends them all.
  // Adds the lapses that `lapsed` does not list yet.
  void Advance(Instant now, bool disk_low, std::vector<HoldLapsed>& lapsed);
  // Who holds the timeline, lowest read point first; at most kMaxNamedReaders.
  std::vector<std::string> Readers(TimelineId timeline) const;

 private:
  struct Hold {
    std::set<Lsn> read_points;  // the lowest is held; empty if all have lapsed
    Lsn lapsed_up_to;           // a renewal cannot revive these
    Instant until;
    uint64_t log_bytes_before = 0;
    std::string reader;

    Lsn lowest() const { return read_points.empty() ? Lsn::Max() : *read_points.begin(); }
  };
  struct Holds {
    std::map<uint64_t, Hold> by_holder;
    uint64_t log_bytes = 0;
  };
  struct Grace {
    Duration length;
    Instant until = Instant::Never();
    std::set<TimelineId> timelines = {};
  };

  std::optional<HoldLapsed::Cause> WhyLapsed(TimelineId id, const Hold& hold, Instant now) const;
  Lsn Lowest(TimelineId timeline) const;
  void CapFloors();

  SegmentTimelines& timelines_;
  std::map<TimelineId, Holds> holds_;
  std::optional<Grace> grace_;
  bool disk_low_ = false;
};

}  // namespace hexad::storage_node
