// What holds the disk space of one timeline of a segment, as its last sweep counted it.
#pragma once

#include <cstdint>
#include <optional>

#include "quorum/base/types.h"
#include "quorum/sets/page_set.h"

namespace hexad::storage_node {

// A version counts once, under the first cause that applies.
struct TimelineUsage {
  uint64_t live_bytes = 0;     // a read of the newest state uses them
  uint64_t history_bytes = 0;  // a read at or above the PGMRPL does
  uint64_t clone_bytes = 0;    // a read at a clone's fork does
  uint64_t held_bytes = 0;     // kept because the GC floor is held below the PGMRPL
  uint64_t log_bytes = 0;      // boxcars: not coalesced yet, or a peer may need them
  uint64_t garbage_bytes = 0;  // dropped, and still in a value file
  friend bool operator==(const TimelineUsage&, const TimelineUsage&) = default;
};

struct SweepResult {
  TimelineUsage usage;
  uint64_t versions = 0;     // that remain
  uint64_t above_floor = 0;  // of those
  uint64_t dropped = 0;
  uint64_t dropped_bytes = 0;           // their values
  uint64_t long_chain_bytes = 0;        // in chains that a sweep at rest would replace with images
  Lsn floor_with_garbage = Lsn::Max();  // see GarbageForecast
  bool postponed = false;  // work was left for another sweep, for lack of space or time
  bool reclaimed = true;   // false: the log and the garbage were not counted
  // No read of this timeline or through it needs an ancestor's version of these. That is durable.
  quorum::PageSet replaced;
  // All that have a version. Nothing if they are in too many ranges, or the scan failed.
  std::optional<quorum::PageSet> pages = std::nullopt;
};

}  // namespace hexad::storage_node
