// Where a follower goes next, from its position and a snapshot of the volume. Pure.
//
// LSNs rise with time over all histories. So the branches that end above the position are what the
// follower has missed, and it reads them, oldest first, before the head.
#pragma once

#include <cstddef>
#include <optional>

#include "backtrack/commit_lookup.h"
#include "backtrack/opening.h"
#include "compute/follow/core/events.h"

namespace hexad::follow {

// The head of a snapshot, or one of its branches.
struct History {
  const backtrack::OpenedReadOnly* snapshot = nullptr;
  std::optional<size_t> branch = std::nullopt;

  const quorum::Path& path() const;
  Lsn end() const;  // known to be durable
  // The number of the epoch whose first LSN follows `read_to`; 0 if there is none.
  uint32_t EpochAfter(Lsn read_to) const;
  // Finds the commit at or before `lsn` on it.
  backtrack::CommitLookup LookUp(Lsn lsn) const;
};

// The history that has the log after the position.
History NextHistory(const backtrack::OpenedReadOnly& snapshot, const LogPosition& position);
// A history that has this commit; nothing if there is none.
std::optional<History> HistoryWith(const backtrack::OpenedReadOnly& snapshot, Lsn commit);

// These two positions lack their time, which a look-up gives.

// The snapshot's newest state, past all of its branches and `read_to`.
LogPosition NewestPosition(const backtrack::OpenedReadOnly& snapshot, Lsn read_to);
// Where `history` continues from: the position itself, or a fork of a backtrack. Nothing if the
// position cannot be one of this timeline's.
std::optional<LogPosition> ContinuationOn(const History& history, const LogPosition& position);

}  // namespace hexad::follow
