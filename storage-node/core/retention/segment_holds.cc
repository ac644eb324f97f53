#include "storage-node/core/retention/segment_holds.h"

#include <algorithm>

#include "quorum/base/check.h"

namespace hexad::storage_node {

quorum::ReadHold SegmentHolds::Take(const quorum::Poll& poll, Instant now) {
  INVARIANT(poll.hold.has_value());
  TimelineLog& log = timelines_.At(poll.to.timeline).log;
  Holds& holds = holds_[poll.to.timeline];
  const Lsn read_point = poll.hold->read_point;
  const Duration ttl = std::min(Duration::Millis(poll.hold->ttl_ms), quorum::kHoldTtl);
  quorum::ReadHold granted{read_point};
  if (read_point.IsNone() || read_point < log.gc_floor() || disk_low_) {
    holds.by_holder.erase(poll.round);
  } else if (holds.by_holder.size() < kMaxHolders || holds.by_holder.contains(poll.round)) {
    Hold& hold = holds.by_holder[poll.round];
    if (hold.read_point != read_point) hold.log_bytes_before = holds.log_bytes;
    hold.read_point = read_point;
    hold.until = now + ttl;
    if (!holds.HasLapsed(hold)) granted.ttl_ms = static_cast<uint32_t>(ttl.millis());
  }
  log.SetReadHold(Lowest(poll.to.timeline));
  INVARIANT(granted.ttl_ms == 0 || log.read_hold() <= read_point);
  return granted;
}

void SegmentHolds::CountLog(TimelineId timeline, uint64_t bytes) {
  if (const auto holds = holds_.find(timeline); holds != holds_.end())
    holds->second.log_bytes += bytes;
}

void SegmentHolds::StartGrace(Duration length) {
  if (length == Duration()) return;
  grace_ = Grace{length};
  CapFloors();
}

void SegmentHolds::Advance(Instant now, bool disk_low) {
  disk_low_ = disk_low;
  if (holds_.empty() && !grace_.has_value()) return;
  if (grace_.has_value()) {
    grace_->until = std::min(grace_->until, now + grace_->length);
    if (disk_low || now >= grace_->until) grace_.reset();
  }
  for (auto& [timeline, holds] : holds_) {
    std::erase_if(holds.by_holder,
                  [&](const auto& hold) { return disk_low || now >= hold.second.until; });
  }
  std::erase_if(holds_, [](const auto& holds) { return holds.second.by_holder.empty(); });
  CapFloors();
}

Lsn SegmentHolds::Lowest(TimelineId timeline) const {
  if (grace_.has_value()) return Lsn::None();
  Lsn lowest = Lsn::Max();
  const auto holds = holds_.find(timeline);
  if (holds == holds_.end()) return lowest;
  for (const auto& [holder, hold] : holds->second.by_holder) {
    if (!holds->second.HasLapsed(hold)) lowest = std::min(lowest, hold.read_point);
  }
  return lowest;
}

void SegmentHolds::CapFloors() {
  for (auto& [id, timeline] : timelines_) timeline.log.SetReadHold(Lowest(id));
}

}  // namespace hexad::storage_node
