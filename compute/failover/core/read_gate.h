// Decides whether a read replica may begin a statement on one volume (docs/guides/replicas.md).
//
// A replica follows one segment per PG, which may itself have missed a backtrack or be cut off. So it
// also surveys a read quorum: periodically, and after each announced backtrack. It serves while
//
//   1. it has the epoch of a survey that began after the last announcement, and
//   2. it has the state of a survey that began at most `max_lag` ago, and follows within `max_lag`.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>

#include "quorum/base/instant.h"
#include "quorum/base/types.h"

namespace hexad::compute {

class ReadGate {
 public:
  struct Position {
    EpochId epoch;  // of the history
    Lsn vdl;
    friend auto operator<=>(const Position&, const Position&) = default;
  };
  // Both are read before the survey sends anything.
  struct SurveyStart {
    uint64_t announcements = 0;
    Instant at;
  };
  enum class Verdict : uint8_t { kServing, kAwaitsBacktrack, kLagging };

  // REQUIRES: max_lag > 0.
  explicit ReadGate(Duration max_lag);

  bool WantsSurvey(uint64_t announcements, Instant now) const;
  // `found`: nothing if the survey failed. REQUIRES: surveys do not overlap.
  void Surveyed(SurveyStart start, std::optional<Position> found, Instant now);
  // The replica's own state, read at `now` or later. `lag`: FollowStatus::lag.
  void Observe(Position own, std::optional<Duration> lag, Instant now);

  Verdict Check(uint64_t announcements, Instant now) const;
  // As of the last Observe. Nothing until the replica has caught up once.
  std::optional<Duration> Lag(Instant now) const;

 private:
  struct Survey {
    SurveyStart start;
    Position found;
  };

  const Duration max_lag_;
  const Duration survey_period_;
  uint64_t attempted_ = 0;  // announcements before the last survey, even a failed one
  Instant next_survey_;
  std::optional<Survey> newest_;
  std::optional<Survey> unreached_;      // the oldest one that the replica is behind
  std::optional<uint64_t> honored_;      // announcements whose backtracks it has seen
  std::optional<Instant> confirmed_at_;  // the start of the last survey that it has reached
  std::optional<Instant> caught_up_at_;  // with the segments that it follows
};

}  // namespace hexad::compute
