// Back-pressure on the log that a recovery copies to a lagging segment (docs/internals/recovery.md, Catch-up).
//
// That log stays in memory until it is coalesced, and a segment may lack hours of it. So a refill is
// refused while the hot log is full and room is being made; the recovery sends it again. If nothing
// makes room, the refill is admitted, because the new epoch may be what frees the hot log.
#pragma once

#include <optional>

#include "quorum/base/instant.h"
#include "quorum/messages.h"
#include "storage-node/log/timeline_log.h"

namespace hexad::storage_node {

// Of a node's hot log, over all segments.
enum class HotLogPressure {
  kNone,      // below the limit
  kFull,      // at the limit or above
  kDraining,  // at twice the limit or above, while the coalescer is at work
};

// One per timeline of a segment.
class RefillGate {
 public:
  // How long gossip gets to bring the next part of a gap. Its first peers may be down.
  static constexpr Duration kGossipTimeout = Duration::Seconds(5);

  // May `log` take the refill now? REQUIRES: it names its history.
  bool Admit(const TimelineLog& log, const quorum::Refill& refill, HotLogPressure pressure,
             Instant now);

 private:
  // The coalescer stops at a gap in another history, below what the refills bring.
  struct Wait {
    EpochId recovery;        // each one waits anew
    Lsn gap;                 // the last record before it
    Instant since;           // the first refusal with the gap at that LSN
    bool timed_out = false;  // final: the refills then take the room that gossip would need
  };
  std::optional<Wait> wait_;
};

}  // namespace hexad::storage_node
