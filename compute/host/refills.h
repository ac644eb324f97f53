// What segments lack, and how those that were away are filled again, as the writer of their volume
// sees it. Not thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "compute/engine.h"
#include "quorum/log/path.h"

namespace hexad::compute {

// How many records a history has above `after`, up to `last`. The LSNs that no epoch used are none.
uint64_t RecordsBetween(const quorum::Path& history, Lsn after, Lsn last);

// Records of the volume's history that a segment lacks; some of them may be other PGs'. Nothing if
// this writer has never heard how much it has.
std::optional<uint64_t> LackingRecords(const VolumeStatus& volume, const quorum::PgDescription& pg,
                                       const quorum::PgDescription::MemberState& segment);

// Is this member a node's old disk, while the same node's new disk joins the PG?
bool IsSuperseded(const quorum::PgDescription& pg,
                  const quorum::PgDescription::MemberState& member);

struct Refill {
  uint64_t records = 0;  // that it lacked when it came back
  uint64_t left = 0;     // of them
  int64_t began_ms = 0;  // Unix time
  int64_t ended_ms = 0;  // 0: it is under way
};

class Refills {
 public:
  // A segment was away if it had no stream for so long, or lacked something and got nothing.
  static constexpr Duration kAway = Duration::Millis(500);
  static constexpr Duration kStuck = Duration::Seconds(2);

  // To be called a few times a second.
  void Look(const VolumeStatus& volume, Instant now, int64_t wall_ms);
  // The newest refill of that segment.
  std::optional<Refill> Of(PgId pg, const NodeId& node) const;

 private:
  struct Segment {
    Incarnation disk;
    Lsn scl;
    bool linked = true;
    Instant served;  // when it last had a stream, and everything or more than before
    std::optional<Refill> refill = {};
    Lsn target = {};  // of the refill
  };
  static void Follow(const quorum::Path& history, Lsn last,
                     const quorum::PgDescription::MemberState& now_is, Instant now, int64_t wall_ms,
                     Segment& segment);

  std::map<std::pair<PgId, NodeId>, Segment> segments_;
};

}  // namespace hexad::compute
