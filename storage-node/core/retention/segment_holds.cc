#include "storage-node/core/retention/segment_holds.h"

#include <algorithm>
#include <utility>

#include "quorum/base/check.h"

namespace hexad::storage_node {
namespace {

// The name comes from a client, and goes to logs, terminals and JSON.
std::string PrintableReader(const std::string& name) {
  constexpr size_t kMaxBytes = 200;
  std::string printable = name.empty() ? "unnamed reader" : name.substr(0, kMaxBytes);
  std::ranges::replace_if(printable, [](char c) { return c < ' ' || c > '~'; }, '?');
  return printable;
}

}  // namespace

quorum::ReadHold SegmentHolds::Take(const quorum::Poll& poll, Instant now) {
  INVARIANT(poll.hold.has_value());
  TimelineLog& log = timelines_.At(poll.to.timeline).log;
  Holds& holds = holds_[poll.to.timeline];
  const Lsn read_point = poll.hold->read_point;
  const Duration ttl = std::min(Duration::Millis(poll.hold->ttl_ms), quorum::kHoldTtl);
  quorum::ReadHold granted{read_point};
  if (read_point.IsNone() || disk_low_) {
    holds.by_holder.erase(poll.round);
  } else if (holds.by_holder.size() < kMaxHolders || holds.by_holder.contains(poll.round)) {
    Hold& hold = holds.by_holder[poll.round];
    const Lsn before = hold.lowest();
    hold.read_points = {read_point};
    hold.read_points.insert(poll.hold->fallbacks.begin(), poll.hold->fallbacks.end());
    std::erase_if(hold.read_points,
                  [&](Lsn lsn) { return lsn < log.gc_floor() || lsn <= hold.lapsed_up_to; });
    if (hold.lowest() != before) hold.log_bytes_before = holds.log_bytes;
    hold.until = now + ttl;
    hold.reader = PrintableReader(poll.hold->reader);
    if (hold.read_points.contains(read_point)) granted.ttl_ms = static_cast<uint32_t>(ttl.millis());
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
  timelines_.ActivateAll();
  for (const auto& [id, timeline] : timelines_) grace_->timelines.insert(id);
  CapFloors();
}

std::optional<HoldLapsed::Cause> SegmentHolds::WhyLapsed(TimelineId id, const Hold& hold,
                                                         Instant now) const {
  using Cause = HoldLapsed::Cause;
  const SegmentTimeline* timeline = timelines_.Alive(id);
  if (timeline == nullptr || hold.read_points.empty()) return std::nullopt;
  if (disk_low_) return Cause::kDiskLow;
  if (hold.lowest() < timeline->log.gc_floor()) return Cause::kBelowFloor;
  if (holds_.at(id).log_bytes - hold.log_bytes_before > kMaxLogBytes) return Cause::kTooMuchLog;
  // Every closed handle stops renewing, which matters only if its read point has expired.
  if (now >= hold.until && hold.lowest() < timeline->log.pgmrpl()) return Cause::kNotRenewed;
  return std::nullopt;
}

void SegmentHolds::Advance(Instant now, bool disk_low, std::vector<HoldLapsed>& lapsed) {
  disk_low_ = disk_low;
  if (holds_.empty() && !grace_.has_value()) return;
  if (grace_.has_value()) {
    grace_->until = std::min(grace_->until, now + grace_->length);
    if (disk_low || now >= grace_->until) grace_.reset();
  }
  for (auto& [timeline, holds] : holds_) {
    const SegmentTimeline* alive = timelines_.Alive(timeline);
    for (auto& [holder, hold] : holds.by_holder) {
      const bool is_retained = alive != nullptr && hold.lowest() >= alive->log.pgmrpl();
      if (is_retained) hold.log_bytes_before = holds.log_bytes;
      const auto cause = WhyLapsed(timeline, hold, now);
      if (!cause.has_value()) continue;
      HoldLapsed lapse{timeline, hold.lowest(), *cause, hold.reader};
      if (std::ranges::find(lapsed, lapse) == lapsed.end()) lapsed.push_back(std::move(lapse));
      hold.lapsed_up_to = hold.lowest();
      hold.read_points.erase(hold.lapsed_up_to);
      hold.log_bytes_before = holds.log_bytes;
    }
    std::erase_if(holds.by_holder,
                  [&](const auto& hold) { return disk_low || now >= hold.second.until; });
  }
  std::erase_if(holds_, [](const auto& holds) { return holds.second.by_holder.empty(); });
  CapFloors();
}

Lsn SegmentHolds::Lowest(TimelineId timeline) const {
  if (grace_.has_value() && grace_->timelines.contains(timeline)) return Lsn::None();
  Lsn lowest = Lsn::Max();
  const auto holds = holds_.find(timeline);
  if (holds == holds_.end()) return lowest;
  for (const auto& [holder, hold] : holds->second.by_holder) {
    lowest = std::min(lowest, hold.lowest());
  }
  return lowest;
}

std::vector<std::string> SegmentHolds::Readers(TimelineId timeline) const {
  const auto holds = holds_.find(timeline);
  if (holds == holds_.end()) return {};
  std::multimap<Lsn, const Hold*> sorted;
  for (const auto& [holder, hold] : holds->second.by_holder) {
    if (!hold.read_points.empty()) sorted.emplace(hold.lowest(), &hold);
  }
  std::vector<std::string> readers;
  for (const auto& [read_point, hold] : sorted) {
    if (readers.size() < kMaxNamedReaders) readers.push_back(hold->reader);
  }
  return readers;
}

void SegmentHolds::CapFloors() {
  for (const auto& [id, timeline] : timelines_.active()) timeline->log.SetReadHold(Lowest(id));
}

}  // namespace hexad::storage_node
