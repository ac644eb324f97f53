#include "storage-node/core/segment_coalescing.h"

#include <algorithm>

#include "quorum/base/check.h"
#include "quorum/base/marks.h"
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

// Clears that are in the hot log are folded early where that frees more than it writes: a PG that
// only held a file which was removed gets no more log, and would keep that file's pages for ever.
std::optional<CoalescePlan> SegmentCoalescing::PlanSweep() {
  for (auto& [id, timeline] : timelines_) {
    if (IsBusy(timeline)) continue;
    auto plan = timeline.log.PlanSweep();
    if (!plan.has_value() && timeline.log.HidesCleared(timelines_.config().page_size)) {
      SOMETIMES(cleared_pages_leave_the_hot_log_early);
      plan = timeline.log.PlanCoalesce(timelines_.AncestorsOf(timeline.log.begun().path));
    }
    if (!plan.has_value()) continue;
    Complete(id, timeline, *plan);
    return plan;
  }
  return std::nullopt;
}

void SegmentCoalescing::Complete(TimelineId id, SegmentTimeline& timeline, CoalescePlan& plan) {
  plan.pg = timelines_.pg();
  plan.page_size = timelines_.config().page_size;
  const std::string key = CoalescedKey(plan.pg, id);
  plan.start.ops.push_back(PutMeta{key, Encode(timeline.log.MarkBefore(plan))});
  plan.finish.ops.push_back(PutMeta{key, Encode(timeline.log.MarkAfter(plan))});
  // The log on disk goes only as far as every peer is known to be, and never above what is
  // coalesced.
  Lsn needed = plan.up_to;
  for (const auto& member : timelines_.config().membership.members) {
    if (member.node == timelines_.self() || timeline.dropped) continue;
    const auto peer = timeline.peer_scl.find(member.node);
    needed = std::min(needed, peer == timeline.peer_scl.end() ? Lsn::None() : peer->second);
  }
  // A joining disk tells no SCL, and needs the log of dropped timelines as well.
  if (!timelines_.config().membership.replacing.empty()) needed = Lsn::None();
  if (timeline.leased_until.has_value()) needed = Lsn::None();
  if (!needed.IsNone()) plan.finish.ops.push_back(DropLog{plan.pg, id, needed});
  timeline.log.CoalesceStarted(plan);
  timeline.coalescing = true;
}

void SegmentCoalescing::Done(TimelineId id, Lsn up_to, bool done) {
  SegmentTimeline& timeline = timelines_.At(id);
  INVARIANT(timeline.coalescing);
  timeline.coalescing = false;
  if (!done) SOMETIMES(coalescing_fails);
  if (done) timeline.log.CoalesceDone(up_to);
}

}  // namespace hexad::storage_node
