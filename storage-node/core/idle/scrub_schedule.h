// When the scrubber's next round starts, and where a restarted node continues (docs/internals/storage.md).
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "quorum/base/instant.h"
#include "quorum/base/types.h"
#include "storage-node/log/store_batch.h"

namespace hexad::storage_node {

// Pages of one timeline in one PG.
struct ScrubRange {
  PgId pg;
  TimelineId timeline;
  PageNo first;
  uint32_t count = 0;
  bool stored_only = false;  // compare them as they are stored, without the hot log
};

class ScrubSchedule {
 public:
  static constexpr Duration kFirstRetry = Duration::Seconds(60);
  static constexpr Duration kCursorInterval = Duration::Seconds(300);

  explicit ScrubSchedule(Duration period) : period_(period) {}

  // Returns the empty range after which to continue. An unreadable cursor only restarts the round.
  std::optional<ScrubRange> LoadCursor(std::string_view value);
  bool IsDue(Instant now) const { return now >= next_round_; }

  // Both return the change to the stored cursor, which is usually empty.
  StoreBatch BeginRange(const ScrubRange& range, Instant now);
  StoreBatch EndRound(Instant now);
  // This round leaves pages unchecked or damaged, so the next one starts early.
  void MarkIncomplete() { incomplete_ = true; }
  // A read has found damage: there may be more, also among the pages that this round has passed.
  void StartNow() {
    next_round_ = Instant();
    if (round_began_.has_value()) MarkIncomplete();
  }

 private:
  const Duration period_;
  Instant next_round_;
  std::optional<Instant> round_began_;
  bool incomplete_ = false;
  Duration retry_ = kFirstRetry;  // doubles with each incomplete round
  Instant cursor_due_;
  bool has_cursor_ = false;
};

}  // namespace hexad::storage_node
