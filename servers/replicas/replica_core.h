// Decides when a read replica starts, serves reads and is discarded. No clock, thread or I/O.
//
// A run is one life of the replica's server, and is never resumed. There are at most two:
//
//   --kStart--> starting --kAdopt--> current --kDiscardCurrent-->
//                   \--kDiscardStarting-->
//
// A current run that is only outdated keeps serving until its successor has caught up, because a new
// standby cannot open during some transactions of the primary.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>

namespace hexad::servers {

using ReplicaTime = std::chrono::microseconds;  // of a monotonic clock

// In the primary's log. Offsets of different histories cannot be compared.
struct LogPosition {
  std::string history = {};
  uint64_t offset = 0;

  bool operator==(const LogPosition&) const = default;
  bool Covers(const LogPosition& other) const {
    return history == other.history && offset >= other.offset;
  }
};

// Bounds a replica's staleness from samples of both positions. It needs no writes on an idle primary,
// and trusts neither a replication stream nor a primary that it cannot reach.
class LagMeter {
 public:
  static constexpr size_t kMaxSamples = 4'096;

  void NotePrimary(const LogPosition& position, ReplicaTime asked_at);
  void NoteReplayed(const LogPosition& position);

  // The replica has everything that the primary had committed at this time.
  std::optional<ReplicaTime> fresh_at() const { return fresh_at_; }
  bool is_caught_up() const { return pending_.empty(); }

 private:
  struct Sample {
    LogPosition position;
    ReplicaTime asked_at;
  };

  std::deque<Sample> pending_;  // not replayed yet, oldest first
  std::optional<ReplicaTime> fresh_at_;
};

// Why a run must be replaced. A higher one is worse.
enum class RunDefect {
  kNone,
  // It may serve reads meanwhile.
  kSettingsChanged,
  kReplayPaused,
  kSlotLost,
  // It may not.
  kStuck,
  kBaseLost,
  kExited,
  kPromoted,
  // These are no failures of the run.
  kNewGeneration,
  kAccessChanged,
  kBacktracked,
};

// Completes "It is replaced, because ...".
const char* DescribeDefect(RunDefect defect);

struct RunObservation {
  uint64_t generation = 0;  // of the primary that it was started for
  RunDefect defect = RunDefect::kNone;
  std::optional<ReplicaTime> ready_at =
      {};  // when it last said so; nothing if it has denied it since
  std::optional<ReplicaTime> fresh_at = {};  // LagMeter's
  bool reaches_primary = false;
};

struct ReplicaObservation {
  uint64_t generation = 0;
  bool primary_serves = false;  // in that generation
  ReplicaTime max_lag = {};
  std::optional<RunObservation> current = {};
  std::optional<RunObservation> starting = {};
};

class ReplicaCore {
 public:
  enum class Action { kNone, kStart, kAdopt, kDiscardCurrent, kDiscardStarting };

  static constexpr ReplicaTime kFirstBackoff = std::chrono::milliseconds(250);
  static constexpr ReplicaTime kMaxBackoff = std::chrono::seconds(10);
  static constexpr ReplicaTime kStableAfter = std::chrono::seconds(10);
  static constexpr ReplicaTime kSilenceTimeout = std::chrono::seconds(10);
  static constexpr ReplicaTime kCatchUpTimeout = std::chrono::seconds(60);
  static constexpr ReplicaTime kStartTimeout = std::chrono::minutes(10);

  // The caller executes the action before the next step. kAdopt also discards the current run.
  Action Step(const ReplicaObservation& seen, ReplicaTime now);

  // Whether clients may read from the run that is current after the last action.
  bool is_routed() const { return is_routed_; }
  RunDefect last_defect() const { return last_defect_; }  // of the last run that was discarded
  int failures() const { return failures_; }              // in a row

 private:
  RunDefect JudgeCurrent(const ReplicaObservation& seen, ReplicaTime now);
  Action StepStarting(const ReplicaObservation& seen, ReplicaTime now);
  void CountFailure(ReplicaTime now);

  uint64_t generation_ = 0;
  bool is_routed_ = false;
  bool successor_failed_ = false;
  RunDefect last_defect_ = RunDefect::kNone;
  int failures_ = 0;
  ReplicaTime start_at_ = {};
  ReplicaTime started_at_ = {};
  ReplicaTime adopted_at_ = {};
  ReplicaTime excused_at_ = {};  // when the current run was last routed, or had no primary
};

}  // namespace hexad::servers
