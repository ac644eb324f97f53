// Reads a volume's log from its segments, for backups, mirrors and replicas (docs/internals/replication.md).
// It fences nobody, and works with any writer or none. Its consumer stores the position.
//
//                  snapshot                   the commit's time
//   [surveying] ------------> [locating] -------------------------> [reading]
//       ^      \_____________________ the position is known _______/   |
//       +--------------------------------------------------------------+
//          a newer epoch or PG; members that do not answer; a hole that no member fills;
//          log that stays above the VDL (tail_watch.h)
//
// It locates a commit to check a stored position, and before each jump.
//
// It has no slot on the nodes: a consumer that falls too far behind must copy an image.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "backtrack/commit_lookup.h"
#include "backtrack/opening.h"
#include "compute/follow/core/events.h"
#include "compute/follow/core/log_fetcher.h"
#include "compute/follow/core/log_merger.h"
#include "compute/follow/core/route.h"
#include "compute/follow/core/tail_watch.h"
#include "quorum/base/prng.h"

namespace hexad::follow {

struct FollowerOptions {
  std::optional<LogPosition> from = std::nullopt;  // nothing: start with a jump to the newest state
  Duration pace = {};    // at least this long between two requests to a PG that is caught up
  bool keep_log = true;  // ask the segments to keep coalesced log
  size_t buffer_bytes = size_t{16} << 20;  // log that is not taken yet; one commit may exceed it
  size_t max_commit_bytes = size_t{72} << 20;
  size_t request_bytes = quorum::kMaxLogPartBytes;  // REQUIRES: no boxcar is larger
  // For a replica, which needs only the newest state, and reads pages there. It skips the log that a
  // backtrack has undone, and jumps to the newest state if its position was undone. Positions are not
  // looked up: `from` is trusted, and that of a jump has no time. See Follower::TakeSnapshot.
  bool head_only = false;
  AzId zone = {};               // prefer its members; empty: none
  bool only_announced = false;  // it does not look for the last commits of a writer that died
};

struct FollowerTick {};  // REQUIRES: the first input
using FollowerInput =
    std::variant<FollowerTick, quorum::NodeUp, quorum::NodeDown, quorum::NodeAnswered>;

class Follower {
 public:
  using Input = FollowerInput;
  using Effects = std::vector<quorum::Send>;

  // `named`: as OpeningOptions::named.
  Follower(quorum::Manifest named, const FollowerOptions& options, uint64_t seed);

  void Step(const Input& in, Instant now, Effects& out);
  Instant NextDeadline() const;
  void CheckInvariants() const;

  bool has_event() const { return !events_.empty(); }
  // REQUIRES: has_event().
  Event TakeEvent(Instant now, Effects& out);
  // All commits that it knows to be durable were taken.
  bool IsAtEnd() const;
  // When the volume last had no acknowledged commit beyond the events that were taken; nothing if
  // some are not taken, or may be missing.
  std::optional<Instant> CaughtUpAt() const;
  size_t buffered_bytes() const;
  // What it waits for, for people; empty while it reads.
  std::string Describe() const;

  // --- with FollowerOptions::head_only
  // Once after each survey; its read point is the position at that time. Pages can be read under its
  // epoch there, and at all commits that are delivered before the next snapshot.
  std::optional<backtrack::OpenedReadOnly> TakeSnapshot() {
    return std::exchange(untaken_, std::nullopt);
  }
  // The segments refuse the snapshot's epoch. It takes effect with the next step.
  void RequestSurvey() { wants_survey_ = true; }
  // Jumps to the newest state, after the next survey.
  void SkipBacklog(Instant now, Effects& out);
  bool is_reading() const { return phase_ == Phase::kReading; }
  Lsn vdl() const { return vdl_; }  // the highest that was reported. REQUIRES: is_reading().

 private:
  enum class Phase : uint8_t { kSurveying, kLocating, kReading };
  struct Locating {
    backtrack::CommitLookup lookup;
    LogPosition position;
    std::optional<JumpCause> jump;  // nothing: it checks the stored position
    Instant until;
    uint32_t epoch_number = 0;  // of the jump
  };

  void On(const FollowerTick& tick, Instant now, Effects& out);
  void On(const quorum::NodeUp& up, Instant now, Effects& out);
  void On(const quorum::NodeDown& down, Instant now, Effects& out);
  void On(const quorum::NodeAnswered& answered, Instant now, Effects& out);

  void Survey(Instant now, Effects& out);
  void FeedSurvey(const backtrack::OpeningInput& in, Instant now, Effects& out);
  void Surveyed(backtrack::OpenedReadOnly snapshot, Instant now, Effects& out);
  void Route(Instant now, Effects& out);
  void JumpToNewest(JumpCause cause, Instant now, Effects& out);
  void Locate(const History& history, const LogPosition& position, std::optional<JumpCause> jump,
              Instant now, Effects& out);
  void Located(std::optional<quorum::CommitPoint> commit, Instant now, Effects& out);

  void StartReading(const History& history, Instant now);
  void Hear(const quorum::LogPart& part, Instant now);
  void Read(Instant now, Effects& out);
  void Deliver(Instant now);
  bool LookForHole(Instant now);
  Lsn limit() const;
  Lsn MissingBelow() const;
  Instant SearchAt() const;
  Instant TailSurveyAt() const;

  const quorum::Manifest named_;
  const FollowerOptions options_;
  Prng prng_;
  Phase phase_ = Phase::kSurveying;
  std::map<NodeId, Incarnation> connected_;

  std::optional<LogPosition> position_;  // after the last event that was queued
  bool position_checked_ = false;
  JumpCause start_cause_ = JumpCause::kStart;  // of the jump that a missing position needs
  // What the next survey must confirm.
  enum class Suspicion : uint8_t { kNone, kPositionUnknown, kLogGone, kLargeCommit, kBacklog };
  Suspicion suspicion_ = Suspicion::kNone;

  std::unique_ptr<backtrack::Opening> survey_;
  std::optional<backtrack::OpenedReadOnly> snapshot_;
  std::optional<backtrack::OpenedReadOnly> untaken_;
  std::string survey_failure_;  // of the last survey
  bool wants_survey_ = false;
  Instant next_survey_;  // not before
  Duration survey_pause_;
  std::optional<Locating> locating_;

  LogFetcher fetcher_;
  std::optional<LogMerger> merger_;
  bool on_branch_ = false;
  Lsn vdl_;  // on the merger's history
  TailWatch tail_;
  Instant heard_at_;     // a segment last reported its VDL
  Instant progress_at_;  // the chain last moved, or nothing was missing
  Instant next_read_;
  bool read_is_due_ = false;  // answers have come since the last Read
  std::deque<Event> events_;
  size_t event_bytes_ = 0;
};

}  // namespace hexad::follow
