#include "compute/core/retention_marks.h"

#include <algorithm>
#include <utility>

#include "compute/core/commit_clock.h"

namespace hexad::compute {

using quorum::RetentionMark;

CommitSize SizeOfCommit(const quorum::SubmitMtr& mtr) {
  // Not every engine reports its growth, so a record that frees pages always counts.
  constexpr int64_t kSmallestPage = 4096;
  constexpr int64_t kAnyTruncate = int64_t{1} << 32;
  int64_t payload_bytes = 0;
  int64_t new_page_bytes = 0;
  int64_t freed_bytes = 0;
  for (const quorum::PageChange& change : mtr.changes) {
    payload_bytes += std::ssize(change.payload);
    if (change.kind == quorum::RecordKind::kTruncate) freed_bytes = kAnyTruncate;
    if (change.kind != quorum::RecordKind::kNewPage) continue;
    new_page_bytes += std::ssize(change.payload);
    if (change.payload.empty()) freed_bytes += kSmallestPage;
  }
  const int64_t replaced_bytes = payload_bytes - std::min(new_page_bytes, mtr.growth_bytes);
  return {static_cast<uint64_t>(payload_bytes) + mtr.changes.size() * quorum::kRecordHeaderBytes,
          static_cast<uint64_t>(replaced_bytes + freed_bytes)};
}

void RetentionMarks::Restart(const quorum::Manifest& manifest, Lsn vdl) {
  retention_ = manifest.retention;
  kept_.clear();
  pending_.reset();
  adding_since_ = vdl;
  obsolete_bytes_ = 0;
  newest_ = RetentionMark{vdl, CommitTime(), 0};
  for (const RetentionMark& mark : manifest.marks) {
    newest_.time = mark.time;
    newest_.log_bytes = std::max(newest_.log_bytes, mark.log_bytes);
    if (mark.lsn <= vdl) kept_.push_back(mark);
  }
}

CommitTime RetentionMarks::oldest() const {
  const auto oldest = std::ranges::min_element(kept_, {}, &RetentionMark::time);
  return oldest == kept_.end() ? CommitTime() : oldest->time;
}

bool RetentionMarks::IsStepFrom(const RetentionMark& last) const {
  const int64_t since_us = newest_.time.value() - last.time.value();
  if (since_us < 0) return true;  // the clock went back: from here on times are counted anew
  if (since_us < shortest_.micros()) return false;
  return since_us >= retention_.window_ms * 1000 / kSteps ||
         newest_.log_bytes - last.log_bytes >= std::max<uint64_t>(log_limit_bytes() / kSteps, 1);
}

void RetentionMarks::Issued(Lsn commit, CommitTime time, CommitSize size) {
  newest_ = {commit, time, newest_.log_bytes + size.log_bytes};
  obsolete_bytes_ += size.obsolete_bytes;
  if (obsolete_bytes_ > negligible_bytes_) {
    adding_since_ = commit;
    obsolete_bytes_ = 0;
  }
  if (pending_.has_value()) return;
  if (kept_.empty() || IsStepFrom(kept_.back())) pending_ = newest_;
}

Duration RetentionMarks::Step() const {
  return std::max(shortest_, Duration::Millis(retention_.window_ms) / kSteps);
}

Lsn RetentionMarks::FloorByTime(Duration step) const {
  int64_t age_us = 0;
  CommitTime later = newest_.time;
  for (auto mark = kept_.rbegin(); mark != kept_.rend(); ++mark) {
    const int64_t gap_us = std::exchange(later, mark->time).value() - mark->time.value();
    age_us += gap_us < (step + min_outage_).micros() ? gap_us : step.micros();
    if (age_us >= retention_.window_ms * 1000) return mark->lsn;
  }
  return Lsn::None();
}

Lsn RetentionMarks::FloorByBytes() const {
  Lsn floor;
  for (const RetentionMark& mark : kept_) {
    if (newest_.log_bytes - mark.log_bytes >= log_limit_bytes()) floor = mark.lsn;
  }
  return is_automatic() ? std::min(floor, adding_since_) : floor;
}

uint64_t RetentionMarks::log_limit_bytes() const {
  return is_automatic() ? automatic_limit_ : retention_.log_bytes;
}

Lsn RetentionMarks::FollowDisks(const quorum::Headroom& headroom) {
  constexpr uint64_t kLeast = quorum::Retention::kAutomaticLog;
  if (headroom.until_low == UINT64_MAX) return Lsn::None();  // the nodes report nothing
  negligible_bytes_ = std::max(negligible_bytes_, headroom.margin() / 8);
  const bool is_nearly_low = headroom.until_low <= headroom.margin();
  automatic_limit_ = is_nearly_low ? std::min(kLeast, headroom.until_low)
                                   : std::max(kLeast, headroom.until_low / 2);
  return is_nearly_low ? FloorByBytes() : Lsn::None();
}

// The marks are as far apart as the old window made them. Later they would pass for pauses.
Lsn RetentionMarks::SetRetention(const quorum::Retention& retention) {
  const Duration step = Step();
  retention_ = retention;
  return std::max(FloorByBytes(), FloorByTime(step));
}

std::optional<quorum::Retain> RetentionMarks::Due(Lsn vdl, Duration steady) {
  if (!pending_.has_value() || pending_->lsn > vdl) return std::nullopt;
  kept_.push_back(*std::exchange(pending_, std::nullopt));
  quorum::Retain retain;
  retain.from = FloorByBytes();
  if (steady.millis() >= std::min(retention_.window_ms, CommitClock::kMoment.millis())) {
    retain.from = std::max(retain.from, FloorByTime(Step()));
  }
  // Of those below the floor one is left: it tells the time of R.
  const auto above = std::find_if(kept_.begin(), kept_.end(), [&](const RetentionMark& mark) {
    return mark.lsn > retain.from;
  });
  if (above - kept_.begin() > 1) kept_.erase(kept_.begin(), above - 1);
  // After the window was made shorter, or bytes ran ahead of time, there may be more than are
  // needed.
  while (kept_.size() > quorum::kMaxRetentionMarks) kept_.erase(kept_.begin() + 1);
  retain.marks = kept_;
  return retain;
}

}  // namespace hexad::compute
