// Finds the last state in which a check passes. It searches by time, which orders a volume's commits, its
// snapshots, and the commits of several shards alike.
//
// It steps back from the bad end in doubling distances, because a check usually also fails in the distant
// past, before its tables existed.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace hexad::cli {

// A commit or a snapshot.
struct Moment {
  int64_t time_us = 0;        // since when it was the state
  int64_t next_us = 0;        // the next moment is not before this
  std::string when;           // as --at takes it
  uint64_t log_position = 0;  // the sum of its LSNs; 0 for a snapshot
};

enum class CheckVerdict : uint8_t { kGood, kBad, kSkipped };

struct BisectionPast {
  int64_t oldest_commit_us = 0;
  std::vector<Moment> snapshots;  // before that, oldest first
  // The last commit at or before a time. REQUIRES: that is not before the oldest.
  std::function<absl::StatusOr<Moment>(int64_t time_us)> locate;
  std::function<absl::StatusOr<CheckVerdict>(const Moment&)> check;
};

struct BisectionResult {
  enum class Kind : uint8_t {
    kFound,
    kBadEndPasses,
    kGoodEndFails,
    kPassesNowhere,
    kFlaky,  // one of the two states gave another verdict the second time
  };
  Kind kind = Kind::kFound;
  Moment good = {};
  Moment bad = {};
  size_t skipped = 0;  // between the two; there may then be unchecked states too
};

// It checks each state once, and the two results a second time.
absl::StatusOr<BisectionResult> Bisect(const BisectionPast& past, const std::optional<Moment>& good,
                                       const Moment& bad);

}  // namespace hexad::cli
