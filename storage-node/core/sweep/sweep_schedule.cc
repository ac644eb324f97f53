#include "storage-node/core/sweep/sweep_schedule.h"

#include <algorithm>
#include <utility>

#include "quorum/base/check.h"

namespace hexad::storage_node {
namespace {

constexpr uint64_t kKeysScannedPerRecord = 16;
// After a sweep that dropped next to nothing, as during a fill.
constexpr uint64_t kKeysScannedInVain = 4;
// Whether a postponed copy fits by now is known only after a scan.
constexpr uint64_t kChecksPerRetry = 10;
// With less new log than this, a sweep waits for the timer.
constexpr uint64_t kLeastNewBytes = uint64_t{8} << 20;

}  // namespace

// An estimate, which assumes that the records above the last sweep's floor are evenly spaced.
uint64_t SweepSchedule::RecordsPassed(const Inputs& now) const {
  const uint64_t records = last_->above_floor + new_records_;
  const Lsn floor = std::min(now.floor, now.coalesced);
  if (records == 0 || floor <= swept_->floor) return 0;
  const uint64_t spacing = (now.coalesced.value() - swept_->floor.value()) / records;
  return (floor.value() - swept_->floor.value()) / std::max<uint64_t>(spacing, 1);
}

SweepMode SweepSchedule::Choose(const Inputs& now, SweepTrigger trigger) const {
  if (trigger == SweepTrigger::kCoalesced && new_bytes_ < kLeastNewBytes) return SweepMode::kNone;
  if (swept_ == now && !last_->postponed) return SweepMode::kNone;
  if (now.disk_low) return SweepMode::kUrgent;
  if (checked_ == now) return SweepMode::kAtRest;
  if (!swept_.has_value()) return SweepMode::kBusy;
  const TimelineUsage& usage = last_->usage;
  const uint64_t bytes =
      usage.live_bytes + usage.history_bytes + usage.clone_bytes + usage.held_bytes;
  // Only a sweep deletes the files of log that was kept for a lagging peer.
  const bool caught_up =
      swept_->log_needed_above < swept_->coalesced && swept_->coalesced <= now.log_needed_above;
  const bool grew =
      new_bytes_ + (caught_up ? usage.log_bytes : 0) >= std::max(kLeastNewBytes, bytes / 4);
  const bool lost_reader =
      now.dropped != swept_->dropped || !std::ranges::includes(now.forks, swept_->forks);
  const bool was_in_vain = last_->dropped < last_->versions / kKeysScannedPerRecord / 8;
  const uint64_t keys_per_record = was_in_vain ? kKeysScannedInVain : kKeysScannedPerRecord;
  const bool floor_rose =
      now.last_truncate > swept_->floor || RecordsPassed(now) > last_->versions / keys_per_record;
  return grew || lost_reader || floor_rose ? SweepMode::kBusy : SweepMode::kNone;
}

SweepMode SweepSchedule::Start(const Inputs& now, SweepTrigger trigger) {
  INVARIANT(!running());
  SweepMode mode = Choose(now, trigger);
  if (swept_ != now) retries_ = 0;
  if (swept_ == now && mode == SweepMode::kUrgent && retries_++ % kChecksPerRetry != 0) {
    mode = SweepMode::kNone;
  }
  if (trigger == SweepTrigger::kTimer) checked_ = now;
  if (mode != SweepMode::kNone) running_ = now;
  return mode;
}

void SweepSchedule::Finish(const std::optional<SweepResult>& result) {
  INVARIANT(running());
  swept_ = std::exchange(running_, std::nullopt);
  new_records_ = new_bytes_ = 0;
  if (result.has_value()) {
    const TimelineUsage before = last_.value_or(SweepResult()).usage;
    last_ = result;
    if (result->reclaimed) {
      if (result->usage.garbage_bytes < before.garbage_bytes) retries_ = 0;
      return;
    }
    last_->usage.log_bytes = before.log_bytes;
    last_->usage.garbage_bytes = before.garbage_bytes;
  } else {
    swept_.reset();
  }
}

void SweepSchedule::CountCoalescing(const CoalescePlan& plan) {
  for (const quorum::Boxcar& boxcar : plan.boxcars) {
    new_records_ += boxcar.header.record_count;
    new_bytes_ += boxcar.size();
  }
}

}  // namespace hexad::storage_node
