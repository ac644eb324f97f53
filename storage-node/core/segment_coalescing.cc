#include "storage-node/core/segment_coalescing.h"

#include <algorithm>

#include "quorum/base/check.h"
#include "quorum/base/marks.h"
#include "storage-node/log/kept_forks.h"
#include "storage-node/log/meta_keys.h"

namespace hexad::storage_node {

// A coalescing looks at the whole path. Branches may keep the path long whatever is coalesced, so it
// comes when a quarter of the steps is new, and each step bears a small part of its cost.
bool SegmentCoalescing::HasLongPath() const {
  constexpr size_t kLongPath = 32;
  return std::any_of(timelines_.begin(), timelines_.end(), [](const auto& entry) {
    const TimelineLog& log = entry.second.log;
    const quorum::Path& path = log.begun().path;
    return path.size() > kLongPath && log.hot_bytes() > 0 &&
           log.coalesced() < path.closed()[path.size() - 1 - path.size() / 4].tail;
  });
}

bool SegmentCoalescing::IsUrgent() const {
  return HasLongPath() || std::ranges::any_of(timelines_, [](const auto& entry) {
           return entry.second.log.coalesced() < entry.second.awaited;
         });
}

void SegmentCoalescing::Request(TimelineId id, Lsn lsn) {
  SegmentTimeline* const timeline = timelines_.Here(id);
  if (timeline == nullptr) return;
  timeline->awaited = std::max(timeline->awaited, std::min(lsn, timeline->log.scl()));
}

// Six members with the same log would all coalesce it at the same time, and every write quorum
// would have to wait for them. So the first time of each timeline comes earlier, at another place
// for each member, and from then on they keep that distance.
size_t SegmentCoalescing::DueAt(const TimelineLog& log, size_t bytes) const {
  if (log.coalesced() > log.InheritedUpTo()) return bytes;
  const auto& members = timelines_.config().membership.members;
  const auto self = std::find_if(members.begin(), members.end(), [&](const auto& member) {
    return member.node == timelines_.self();
  });
  const size_t place = static_cast<size_t>(self - members.begin()) + 1;
  return std::max<size_t>(1, bytes * place / members.size());
}

bool SegmentCoalescing::IsDue(size_t bytes) const {
  return std::any_of(timelines_.begin(), timelines_.end(), [&](const auto& entry) {
    const TimelineLog& log = entry.second.log;
    return log.hot_bytes() >= DueAt(log, bytes);
  });
}

std::optional<CoalescePlan> SegmentCoalescing::Plan(size_t bytes) {
  std::vector<std::pair<size_t, TimelineId>> by_size;
  for (const auto& [id, timeline] : timelines_) {
    if (IsBusy(timeline)) continue;
    const size_t hot = timeline.log.hot_bytes();
    if (hot >= DueAt(timeline.log, bytes)) by_size.emplace_back(hot, id);
  }
  std::sort(by_size.rbegin(), by_size.rend());
  for (const auto& [hot, id] : by_size) {
    SegmentTimeline& timeline = timelines_.At(id);
    auto plan = timeline.log.PlanCoalesce(timelines_.AncestorsOf(timeline.log.begun().path));
    if (!plan.has_value()) continue;
    Complete(id, timeline, *plan);
    return plan;
  }
  return std::nullopt;
}

std::optional<CoalescePlan> SegmentCoalescing::PlanForFloor(TimelineId id, bool disk_low) {
  SegmentTimeline* const timeline = timelines_.Here(id);
  if (timeline == nullptr || IsBusy(*timeline)) return std::nullopt;
  const TimelineLog& log = timeline->log;
  const bool holds_space = disk_low && log.hot_bytes() >= (size_t{1} << 20);
  if (log.hot_bytes() == 0 || (!holds_space && !log.HotLogHoldsFloor())) return std::nullopt;
  auto plan = log.PlanCoalesce(timelines_.AncestorsOf(log.begun().path));
  if (!plan.has_value()) return std::nullopt;
  SOMETIMES(expired_log_is_coalesced_early);
  Complete(id, *timeline, *plan);
  return plan;
}

std::optional<CoalescePlan> SegmentCoalescing::PlanSweep(TimelineId id, SweepTrigger trigger,
                                                         bool disk_low) {
  SegmentTimeline* const timeline = timelines_.Here(id);
  if (timeline == nullptr || IsBusy(*timeline)) return std::nullopt;
  // A peer copies the versions in several parts, which must fit together.
  if (!timelines_.UpdateFloorFreeze(*timeline, disk_low)) return std::nullopt;
  const TimelineLog& log = timeline->log;
  CoalescePlan plan = log.PlanSweep(timelines_.AncestorsOf(log.begun().path));
  SweepSchedule::Inputs inputs;
  inputs.floor = plan.floor;
  inputs.coalesced = plan.up_to;
  inputs.pgmrpl = plan.pgmrpl;
  inputs.log_needed_above = LogNeededAbove(*timeline, plan);
  for (const TruncateMark& mark : plan.truncates) {
    if (mark.lsn <= plan.floor) inputs.last_truncate = mark.lsn;
  }
  for (const ForkView& fork : plan.forks) inputs.forks.push_back(fork.at);
  std::ranges::sort(inputs.forks);
  inputs.hot_mib = log.hot_bytes() >> 20;
  inputs.epoch = log.begun().path.epoch();
  inputs.dropped = timeline->dropped;
  inputs.disk_low = disk_low;
  plan.sweep = timeline->sweep.Start(inputs, trigger);
  if (plan.sweep == SweepMode::kNone) return std::nullopt;
  if (!timelines_.config().membership.replacing.empty()) SOMETIMES(sweep_during_a_replacement);
  timeline->generation = 0;
  Complete(id, *timeline, plan);
  return plan;
}

// The log on disk goes only as far as every peer is known to be.
Lsn SegmentCoalescing::LogNeededAbove(const SegmentTimeline& timeline,
                                      const CoalescePlan& plan) const {
  const Lsn coalesced = plan.up_to;
  Lsn needed = coalesced;
  // After a start, followers get the same grace period as read holds.
  if (timeline.followed.is_kept() || timeline.log.read_hold().IsNone()) {
    needed = timeline.followed.DroppableUpTo(coalesced, plan.floor);
  }
  // What a dropped timeline logged after its last fork is never coalesced.
  if (timeline.dropped && LastTail(ForksOf(timeline.log)) <= coalesced) needed = Lsn::Max().Prev();
  for (const auto& member : timelines_.config().membership.members) {
    if (member.node == timelines_.self() || timeline.dropped) continue;
    const auto peer = timeline.peer_scl.find(member.node);
    needed = std::min(needed, peer == timeline.peer_scl.end() ? Lsn::None() : peer->second);
  }
  // A joining disk tells no SCL, and needs the log of dropped timelines as well.
  if (!timelines_.config().membership.replacing.empty()) needed = Lsn::None();
  if (timeline.leased_until.has_value()) needed = Lsn::None();
  return needed;
}

void SegmentCoalescing::Complete(TimelineId id, SegmentTimeline& timeline, CoalescePlan& plan) {
  plan.pg = timelines_.pg();
  plan.page_size = timelines_.config().page_size;
  const std::string key = CoalescedKey(plan.pg, id);
  plan.start.ops.push_back(PutMeta{key, Encode(timeline.log.MarkBefore(plan))});
  if (plan.sweep == SweepMode::kNone) {
    plan.finish.ops.push_back(PutMeta{key, Encode(timeline.log.MarkAfter(plan))});
    timeline.sweep.CountCoalescing(plan);
  }
  const Lsn needed = LogNeededAbove(timeline, plan);
  if (!needed.IsNone()) plan.finish.ops.push_back(DropLog{plan.pg, id, needed.Next()});
  timeline.log.CoalesceStarted(plan);
  timeline.coalescing = true;
}

void SegmentCoalescing::Done(TimelineId id, Lsn up_to, const Coalesced& outcome) {
  SegmentTimeline& timeline = timelines_.At(id);
  INVARIANT(timeline.coalescing);
  timeline.coalescing = false;
  const bool done = outcome.status.ok();
  if (timeline.sweep.running()) return timeline.sweep.Finish(done ? outcome.swept : std::nullopt);
  if (!done) SOMETIMES(coalescing_fails);
  if (done) timeline.log.CoalesceDone(up_to);
  if (done) timeline.followed.OnCoalesced(up_to, timeline.log.gc_floor());
}

}  // namespace hexad::storage_node
