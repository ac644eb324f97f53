#include "storage-node/core/sweep/sweep_schedule.h"

#include <algorithm>
#include <utility>

#include "quorum/base/check.h"

namespace hexad::storage_node {
namespace {

constexpr uint64_t kKeysScannedPerRecord = 16;
// After a sweep that dropped next to nothing, and after several costly ones that freed next to nothing.
constexpr uint64_t kKeysScannedInVain = 4;
constexpr uint64_t kKeysScannedInAFill = 2;
// Whether a postponed copy fits by now is known only after a scan.
constexpr uint64_t kChecksPerRetry = 10;
// With less new log than this, a sweep waits for the timer.
constexpr uint64_t kLeastNewBytes = uint64_t{8} << 20;
// A scan of fewer keys is cheap. One of more keys, after a small change, waits a check for each so
// many, and twice as long for each costly sweep in vain.
constexpr uint64_t kKeysScannedPerCheck = 16 << 10;
constexpr uint32_t kMaxInVain = 5;
constexpr uint64_t kNegligibleShare = 32;  // of a timeline's bytes
constexpr uint64_t kMaxChecksAtRest = 360;

}  // namespace

uint64_t VersionBytes(const TimelineUsage& usage) {
  return usage.live_bytes + usage.history_bytes + usage.clone_bytes + usage.held_bytes;
}

// An estimate, which assumes that the records above the last sweep's floor are evenly spaced.
uint64_t SweepSchedule::RecordsPassed(const Inputs& now) const {
  const uint64_t records = last_->above_floor + new_records_;
  const Lsn floor = std::min(now.floor, now.coalesced);
  if (records == 0 || floor <= swept_->floor) return 0;
  const uint64_t spacing = (now.coalesced.value() - swept_->floor.value()) / records;
  return (floor.value() - swept_->floor.value()) / std::max<uint64_t>(spacing, 1);
}

// The same for the records that were coalesced since the last sweep, which it could not forecast.
uint64_t SweepSchedule::NewRecordsPassed(const Inputs& now) const {
  const Lsn floor = std::min(now.floor, now.coalesced);
  if (new_records_ == 0 || floor <= swept_->coalesced) return 0;
  const uint64_t spacing = (now.coalesced.value() - swept_->coalesced.value()) / new_records_;
  return (floor.value() - swept_->coalesced.value()) / std::max<uint64_t>(spacing, 1);
}

// Only a sweep deletes the files of log that was kept for a lagging peer.
uint64_t SweepSchedule::LogReleased(const Inputs& now) const {
  const bool caught_up =
      swept_->log_needed_above < swept_->coalesced && swept_->coalesced <= now.log_needed_above;
  return caught_up ? last_->usage.log_bytes : 0;
}

bool SweepSchedule::is_settled() const {
  return !running() && swept_.has_value() && swept_ == checked_ && !last_->postponed &&
         last_->long_chain_bytes == 0;
}

bool SweepSchedule::FoundNoVersion(PageNo page, Lsn coalesced) const {
  return swept_.has_value() && swept_->coalesced == coalesced && last_->pages.has_value() &&
         !last_->pages->Contains(page);
}

SweepMode SweepSchedule::Choose(const Inputs& now, SweepTrigger trigger) const {
  if (trigger == SweepTrigger::kCoalesced && new_bytes_ < kLeastNewBytes) return SweepMode::kNone;
  if (swept_ == now && !last_->postponed && last_->long_chain_bytes == 0) return SweepMode::kNone;
  if (now.disk_low) return SweepMode::kUrgent;
  const bool is_at_rest = checked_ == now;
  if (!swept_.has_value() || IsWorthItUnderLoad(now))
    return is_at_rest ? SweepMode::kAtRest : SweepMode::kBusy;
  return is_at_rest && IsWorthItAtRest(now) ? SweepMode::kAtRest : SweepMode::kNone;
}

bool SweepSchedule::IsWorthItUnderLoad(const Inputs& now) const {
  const TimelineUsage& usage = last_->usage;
  const bool is_filling = busy_in_vain_ >= 2;
  // New log that is still retained makes no version obsolete.
  const bool is_retained = last_->versions >= kKeysScannedPerCheck &&
                           now.floor <= swept_->coalesced && LogReleased(now) == 0;
  const uint64_t least_growth = VersionBytes(usage) / (is_filling || is_retained ? 1 : 4);
  const bool grew = new_bytes_ + LogReleased(now) >= std::max(kLeastNewBytes, least_growth);
  const bool lost_reader =
      now.dropped != swept_->dropped || now.parent_dropped != swept_->parent_dropped ||
      !std::ranges::includes(now.forks, swept_->forks) ||
      now.freeable_pages - swept_->freeable_pages > last_->versions / kKeysScannedPerRecord;
  const bool was_in_vain = last_->dropped < last_->versions / kKeysScannedPerRecord / 8;
  uint64_t keys_per_record = was_in_vain ? kKeysScannedInVain : kKeysScannedPerRecord;
  if (is_filling) keys_per_record = kKeysScannedInAFill;
  const bool floor_rose = now.last_truncate > swept_->floor ||
                          now.floor >= last_->floor_with_garbage ||
                          NewRecordsPassed(now) > last_->versions / keys_per_record;
  return grew || lost_reader || floor_rose;
}

// Otherwise a trickle of writes, such as an idle database's checkpoints, would keep a node scanning.
bool SweepSchedule::IsWorthItAtRest(const Inputs& now) const {
  const uint64_t records = std::max(new_records_, RecordsPassed(now));
  const bool changed_much =
      records > last_->versions / kKeysScannedPerRecord || LogReleased(now) >= kLeastNewBytes;
  const uint64_t wait = (last_->versions / kKeysScannedPerCheck) << in_vain_;
  const bool left_much =
      last_->postponed || last_->long_chain_bytes > VersionBytes(last_->usage) / kNegligibleShare;
  return left_much || changed_much || checks_ >= std::min(wait, kMaxChecksAtRest);
}

SweepMode SweepSchedule::Start(const Inputs& now, SweepTrigger trigger) {
  INVARIANT(!running());
  SweepMode mode = Choose(now, trigger);
  if (swept_ != now) retries_ = 0;
  if (swept_ == now && mode == SweepMode::kUrgent && retries_++ % kChecksPerRetry != 0) {
    mode = SweepMode::kNone;
  }
  if (trigger == SweepTrigger::kTimer) {
    checked_ = now;
    ++checks_;
  }
  if (mode != SweepMode::kNone) running_ = now;
  is_under_load_ = mode == SweepMode::kBusy;
  return mode;
}

void SweepSchedule::Finish(const std::optional<SweepResult>& result) {
  INVARIANT(running());
  swept_ = std::exchange(running_, std::nullopt);
  new_records_ = new_bytes_ = checks_ = 0;
  if (result.has_value()) {
    const TimelineUsage before = last_.value_or(SweepResult()).usage;
    last_ = result;
    replaced_ = std::exchange(last_->replaced, {});
    if (!swept_->dropped) last_->pages.reset();
    const bool is_in_vain = result->versions >= kKeysScannedPerCheck &&
                            result->dropped_bytes < VersionBytes(result->usage) / kNegligibleShare;
    in_vain_ = is_in_vain ? std::min(in_vain_ + 1, kMaxInVain) : 0;
    busy_in_vain_ = is_in_vain && is_under_load_ ? busy_in_vain_ + 1 : 0;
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
