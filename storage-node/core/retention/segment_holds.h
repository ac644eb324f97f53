// The read holds of one segment (docs/retention.md). The lowest hold of a timeline caps its GC floor.
// Holds are not stored: losing one can fail a read with OUT_OF_RANGE, but never changes a page.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>

#include "quorum/base/instant.h"
#include "quorum/messages.h"
#include "storage-node/core/segment_timelines.h"

namespace hexad::storage_node {

class SegmentHolds {
 public:
  // A hold lapses once the segment has received this much log while its read point stood still.
  static constexpr uint64_t kMaxLogBytes = uint64_t{4} << 30;
  static constexpr size_t kMaxHolders = 4096;  // per timeline

  explicit SegmentHolds(SegmentTimelines& timelines) : timelines_(timelines) {}

  // Grants, moves or releases the poll's hold. REQUIRES: it has one, and its timeline is alive.
  quorum::ReadHold Take(const quorum::Poll& poll, Instant now);
  void CountLog(TimelineId timeline, uint64_t bytes);
  // Readers may have holds that this segment does not know. No floor rises until `length` after
  // the next Advance.
  void StartGrace(Duration length);
  // Ends the holds and the grace period that are over. A low disk ends them all.
  void Advance(Instant now, bool disk_low);

 private:
  struct Hold {
    Lsn read_point;
    Instant until;
    uint64_t log_bytes_before = 0;
  };
  struct Holds {
    std::map<uint64_t, Hold> by_holder;  // lapsed ones too, so that a renewal cannot revive them
    uint64_t log_bytes = 0;

    bool HasLapsed(const Hold& hold) const {
      return log_bytes - hold.log_bytes_before > kMaxLogBytes;
    }
  };
  struct Grace {
    Duration length;
    Instant until = Instant::Never();
  };

  Lsn Lowest(TimelineId timeline) const;
  void CapFloors();

  SegmentTimelines& timelines_;
  std::map<TimelineId, Holds> holds_;
  std::optional<Grace> grace_;
  bool disk_low_ = false;
};

}  // namespace hexad::storage_node
