// Which commit was a volume's newest at a given time (docs/internals/forks.md, "Resolving a time").
// Every command and interface that takes a time gets its answer here.
//
// Backtracks divide a timeline's life into periods. Each began at a fork, added commits of its own,
// and ended as a branch; the last one is the head. The segments know the commits' times, but the log
// does not say when a period began. That matters only for a time after one period's last commit and
// before the next one's first, and is then read from the record that each backtrack leaves.
//
// Rejected: an empty commit at the start of each period. It would put the time into the log, but VDL
// would no longer be the backtrack's target, which replayers and users rely on.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "backtrack/commit_search.h"

namespace hexad::backtrack {

// When each backtrack took effect, by the number of its epoch. Any may be missing.
using BacktrackTimes = std::map<uint32_t, CommitTime>;
inline constexpr size_t kMaxBacktrackTimes = 256;

// A timeline at one moment.
struct KnownPast {
  quorum::PgPath history;  // as any PG has it
  Lsn retained_from;
  std::string volume;  // for messages
};

class PastSource {
 public:
  virtual ~PastSource() = default;
  // Along the branch that this epoch left. Without one, a time is looked up along the head, and an
  // LSN along the history that has it.
  virtual absl::StatusOr<CommitsAround> FindCommits(const ForkTarget& target,
                                                    std::optional<EpochId> left_by) = 0;
  virtual absl::StatusOr<BacktrackTimes> ReadBacktrackTimes() = 0;
};

// `before` is the commit that was visible at `time`, on the head or on a branch, and `after` follows
// it as for its LSN. If that state has expired, `before` is missing or below what is retained, or the
// result is OUT_OF_RANGE. FAILED_PRECONDITION names the candidates if the answer depends on a
// backtrack whose time is missing. Takes O(log branches) lookups.
absl::StatusOr<CommitsAround> ResolveTime(const KnownPast& past, CommitTime time,
                                          PastSource& source);

// Adds the time of the backtrack that began the newest epoch. Removes those that no retained state
// depends on, and the oldest beyond kMaxBacktrackTimes.
void AddBacktrackTime(const KnownPast& past, CommitTime time, BacktrackTimes& times);

// What to give a clone or a backtrack for the result of ResolveTime: the commit's LSN. But the newest
// commit that a reader knows may have successors by `time`, which only the fork's own lookup finds.
ForkTarget ForkTargetOf(const CommitsAround& resolved, CommitTime time, Lsn vdl);

}  // namespace hexad::backtrack
