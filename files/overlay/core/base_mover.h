// Decides when the base of a replica's overlay moves (docs/internals/replication.md). The replica's supervisor
// performs each action and reports its result.
//
//   kHold --Held--> kEmitMessage --Emitted--> kReadReplay --Replayed--> kMove --Moved--> kHold
//     ^  | not in production, or nothing new      ^  | still behind
//     +--+                                        +--+                  Failed: back to kHold
//
// A standby must never read a page that is newer than its replay position. The message is inserted
// after the candidate was taken, so a standby that has replayed it is ahead of every page there.
// If all WAL is flushed, the insert position can stand in for the message.
#pragma once

#include <cstdint>

#include "files/overlay/core/control_file.h"
#include "quorum/base/instant.h"
#include "quorum/base/types.h"

namespace hexad::compute::overlay {

// A held snapshot of the volume that may become the base.
struct Candidate {
  Lsn lsn;
  ControlFile control;
  bool has_new_checkpoint = false;  // since the current base
};

// Not thread-safe. Use a new one for each overlay, once its standby accepts connections.
class BaseMover {
 public:
  static constexpr Duration kHoldInterval = Duration::Seconds(1);
  // After a move, for two hold intervals: a primary that checkpoints so often fills the overlay fast.
  static constexpr Duration kBusyHoldInterval = Duration::Millis(250);
  static constexpr Duration kReplayInterval = Duration::Millis(20);
  // Without checkpoints a move frees no block, but it still lets the nodes collect old versions.
  static constexpr Duration kMaxBaseAge = Duration::Seconds(120);

  enum class Action : uint8_t {
    kNone,         // until deadline(), or until the last action's result is reported
    kHold,         // OverlayClient::Hold; report Held
    kEmitMessage,  // commit pg_logical_emit_message on the primary; report its result to Emitted
    kReadReplay,   // pg_last_wal_replay_lsn() on the standby; report Replayed
    kMove,         // OverlayClient::Move(candidate().lsn, message()); report Moved
  };

  explicit BaseMover(Instant now) : due_(now), moved_at_(now) {}

  // Returns each action once.
  Action Next(Instant now);
  // Never() while an action is in progress.
  Instant deadline() const { return is_busy_ ? Instant::Never() : due_; }

  // REQUIRES: the matching action is in progress.
  void Held(const Candidate& candidate, Instant now);
  void Emitted(WalLsn message, Instant now);
  void Replayed(WalLsn position, Instant now);
  void Moved(Instant now);
  // Any action has failed or timed out. The base stays valid.
  void Failed(Instant now);

  const Candidate& candidate() const { return candidate_; }
  WalLsn message() const { return message_; }

 private:
  void Finish(Action done, Action next, Instant due);

  Action action_ = Action::kHold;
  bool is_busy_ = false;
  Instant due_;
  Instant hold_due_;
  Instant moved_at_;
  Candidate candidate_;
  WalLsn message_;
};

}  // namespace hexad::compute::overlay
