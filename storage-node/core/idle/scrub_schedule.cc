#include "storage-node/core/idle/scrub_schedule.h"

#include <algorithm>
#include <string>
#include <utility>

#include "quorum/base/bytes.h"
#include "quorum/base/check.h"
#include "storage-node/log/meta_keys.h"

namespace hexad::storage_node {

std::optional<ScrubRange> ScrubSchedule::LoadCursor(std::string_view value) {
  has_cursor_ = true;
  ByteReader in(value);
  const ScrubRange cursor{PgId(in.Int<uint64_t>()), TimelineId(in.Int<uint64_t>()),
                          PageNo(in.Int<uint32_t>())};
  if (!in.AtEnd()) return std::nullopt;
  MarkIncomplete();  // findings before the cursor were only in memory
  return cursor;
}

StoreBatch ScrubSchedule::BeginRange(const ScrubRange& range, Instant now) {
  INVARIANT(IsDue(now));
  if (!round_began_.has_value()) {
    round_began_ = now;
    cursor_due_ = now + kCursorInterval;
  }
  StoreBatch batch;
  if (now < cursor_due_) return batch;
  cursor_due_ = now + kCursorInterval;
  has_cursor_ = true;
  std::string value;
  AppendLe(value, range.pg.value());
  AppendLe(value, range.timeline.value());
  AppendLe(value, range.first.value());
  batch.ops.emplace_back(PutMeta{std::string(kScrubCursorKey), std::move(value)});
  return batch;
}

StoreBatch ScrubSchedule::EndRound(Instant now) {
  next_round_ = round_began_.value_or(now) + period_;
  round_began_.reset();
  if (std::exchange(incomplete_, false)) {
    next_round_ = std::min(next_round_, now + retry_);
    retry_ = std::min(retry_ * 2, period_);
  } else {
    retry_ = kFirstRetry;
  }
  StoreBatch batch;
  if (std::exchange(has_cursor_, false))
    batch.ops.emplace_back(DropMeta{std::string(kScrubCursorKey)});
  return batch;
}

}  // namespace hexad::storage_node
