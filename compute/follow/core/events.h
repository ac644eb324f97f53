// What a follower reports to its consumer, in order (docs/internals/replication.md).
#pragma once

#include <cstddef>
#include <cstdint>
#include <variant>
#include <vector>

#include "quorum/base/bytes.h"
#include "quorum/sets/membership.h"

namespace hexad::follow {

using quorum::LogPosition;

// Complete, durable MTRs, which turn the state at `after` into the state at `last`.
struct Commits {
  LogPosition after;
  LogPosition last;
  CommitTime earliest;            // of their times, which can fall from one epoch to the next
  std::vector<BytesRef> records;  // runs of encoded records whose framing is verified
  size_t bytes = 0;

  // REQUIRES: next.after == last.
  void Append(Commits next);
};

enum class JumpCause : uint8_t {
  kStart,         // the consumer has no position
  kBacktrack,     // it has all commits before the backtrack, and `to` is the fork
  kLogGone,       // no reachable segment has the log after its position
  kOtherHistory,  // its position is of another timeline, or of another copy of the cluster
  kResync,        // the volume is a mirror, and has skipped commits itself
  kLargeCommit,   // the next commit exceeds FollowerOptions::max_commit_bytes
  kBacklog,       // the consumer has asked for it (Follower::SkipBacklog)
};
const char* Describe(JumpCause cause);  // a clause, for messages

// The log continues from another position. A consumer that needs the state there reads its pages.
// Except after a backtrack, `to` was the newest state.
struct Jump {
  LogPosition to;
  JumpCause cause = JumpCause::kStart;
  uint32_t epoch_number = 0;  // that a backtrack began; 0 if it is unknown
};

// The first event, and another when the volume's replication state or retention has changed. It
// precedes every commit that was made under the new state.
struct SourceChanged {
  quorum::Manifest manifest;
};

using Event = std::variant<SourceChanged, Jump, Commits>;

}  // namespace hexad::follow
