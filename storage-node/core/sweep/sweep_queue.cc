#include "storage-node/core/sweep/sweep_queue.h"

#include <algorithm>

#include "storage-node/core/idle/dormancy.h"
#include "storage-node/core/segment.h"

namespace hexad::storage_node {

void SweepQueue::OnTick(Instant now, const Segments& segments) {
  if (now < deadline()) return;
  const bool is_first = !due_.has_value();
  due_ = now + (disk_low_ ? std::min(period_, Duration::Seconds(1)) : period_);
  if (is_first || !checks_.empty()) return;
  for (const auto& [pg, segment] : segments) {
    for (const auto& [id, timeline] : segment->timelines().active()) {
      checks_.push_back({pg, id, Step::kCoalesce});
      checks_.push_back({pg, id, Step::kSweep});
    }
  }
}

void SweepQueue::SetDiskLow(bool low, Instant now) {
  if (low && !disk_low_) due_ = now;
  disk_low_ = low;
}

std::optional<CoalescePlan> SweepQueue::Next(const Segments& segments,
                                             const std::multiset<PgId>& dropping, Instant now) {
  const auto find = [&](PgId pg) -> SegmentCoalescing* {
    const auto found = segments.find(pg);
    return found == segments.end() || dropping.contains(pg) ? nullptr
                                                            : &found->second->coalescing();
  };
  const auto coalesced = std::exchange(coalesced_, std::nullopt);
  while (!checks_.empty()) {
    const Check check = checks_.front();
    checks_.pop_front();
    SegmentCoalescing* segment = find(check.pg);
    if (segment == nullptr) continue;
    auto plan = check.step == Step::kCoalesce
                    ? segment->PlanForFloor(check.timeline, disk_low_)
                    : segment->PlanSweep(check.timeline, SweepTrigger::kTimer, disk_low_);
    if (plan.has_value()) return plan;
    if (check.step == Step::kSweep)
      SuspendIfIdle(segments.at(check.pg)->timelines(), check.timeline, now);
  }
  SegmentCoalescing* segment = coalesced.has_value() ? find(coalesced->first) : nullptr;
  if (segment == nullptr) return std::nullopt;
  return segment->PlanSweep(coalesced->second, SweepTrigger::kCoalesced, disk_low_);
}

}  // namespace hexad::storage_node
