// The operator's request to even out the segments of some nodes (docs/internals/repair.md, "Spreading"). It is
// part of the register "orders", so all repairers agree on the one move that may run.
#pragma once

#include <cstdint>
#include <optional>
#include <set>

#include "quorum/base/types.h"

namespace hexad::compute {

struct SegmentMove {
  PgId pg;
  MembershipEpoch epoch;  // of the PG before the move, so that a move begins at most once
  NodeId from;
  NodeId to;
  friend bool operator==(const SegmentMove&, const SegmentMove&) = default;
};

// Spreading stops after so many cancelled moves in a row, because their cause is likely to persist.
inline constexpr uint32_t kMaxCancelledMoves = 3;

struct SpreadOrder {
  std::set<NodeId> nodes;  // these take part, unless they are drained
  std::optional<SegmentMove> move = {};
  uint32_t cancelled = 0;  // moves in a row

  bool stopped() const { return cancelled >= kMaxCancelledMoves; }
  friend bool operator==(const SpreadOrder&, const SpreadOrder&) = default;
};

}  // namespace hexad::compute
