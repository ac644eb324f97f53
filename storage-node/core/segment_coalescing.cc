#include "storage-node/core/segment_coalescing.h"

#include <algorithm>

#include "quorum/base/check.h"
#include "quorum/base/disk_space.h"
#include "quorum/base/marks.h"
#include "storage-node/core/idle/dormancy.h"
#include "storage-node/log/kept_forks.h"
#include "storage-node/log/meta_keys.h"
#include "storage-node/log/undone_log.h"

namespace hexad::storage_node {

// A coalescing looks at the whole path. Branches may keep the path long whatever is coalesced, so it
// comes when a quarter of the steps is new, and each step bears a small part of its cost.
bool SegmentCoalescing::HasLongPath() const {
  constexpr size_t kLongPath = 32;
  return std::ranges::any_of(timelines_.active(), [](const auto& entry) {
    const TimelineLog& log = entry.second->log;
    const quorum::Path& path = log.begun().path;
    return path.size() > kLongPath && log.hot_bytes() > 0 &&
           log.coalesced() < path.closed()[path.size() - 1 - path.size() / 4].tail;
  });
}

bool SegmentCoalescing::IsUrgent() const {
  return HasLongPath() || std::ranges::any_of(timelines_.active(), [](const auto& entry) {
           return entry.second->log.coalesced() < entry.second->awaited;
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
  return std::ranges::any_of(timelines_.active(), [&](const auto& entry) {
    const TimelineLog& log = entry.second->log;
    return log.hot_bytes() >= DueAt(log, bytes);
  });
}

std::optional<CoalescePlan> SegmentCoalescing::Plan(size_t bytes) {
  std::vector<std::pair<size_t, TimelineId>> by_size;
  for (const auto& [id, timeline] : timelines_.active()) {
    if (IsBusy(*timeline)) continue;
    const size_t hot = timeline->log.hot_bytes();
    if (hot >= DueAt(timeline->log, bytes)) by_size.emplace_back(hot, id);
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
  const bool is_due = log.hot_bytes() > 0 && (holds_space || log.HotLogHoldsFloor());
  const Lsn undone_to = EndOfUndoneLog(log);
  if (!is_due && undone_to.IsNone()) return std::nullopt;
  auto plan = log.PlanCoalesce(timelines_.AncestorsOf(log.begun().path), undone_to);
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
  const TimelineLog::Ancestors ancestors = timelines_.AncestorsOf(log.begun().path);
  CoalescePlan plan = log.PlanSweep(ancestors);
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
  const SegmentTimeline* parent = ParentOf(timelines_, log.begun().path);
  inputs.parent_dropped = parent != nullptr && parent->dropped;
  inputs.freeable_pages = timeline->freeable.size();
  inputs.disk_low = disk_low;
  plan.sweep = timeline->sweep.Start(inputs, trigger);
  if (plan.sweep == SweepMode::kNone) return std::nullopt;
  if (IsEmptyClone(*timeline)) {
    timeline->sweep.Finish(SweepResult());
    return std::nullopt;
  }
  if (inputs.parent_dropped) plan.inherited_up_to = log.InheritedUpTo();
  plan.freeable = timeline->freeable;
  if (!timelines_.config().membership.replacing.empty()) SOMETIMES(sweep_during_a_replacement);
  timeline->generation = 0;
  Complete(id, *timeline, plan);
  return plan;
}

Lsn SegmentCoalescing::LogNeededAbove(SegmentTimeline& timeline, const CoalescePlan& plan) const {
  const Lsn coalesced = plan.up_to;
  Lsn needed = coalesced;
  // After a start, followers get the same grace period as read holds.
  if (timeline.followed.is_kept() || timeline.log.read_hold().IsNone()) {
    needed = timeline.followed.DroppableUpTo(coalesced, plan.floor);
  }
  // What a dropped timeline logged after its last fork is never coalesced.
  if (timeline.dropped && LastTail(ForksOf(timeline.log)) <= coalesced) needed = Lsn::Max().Prev();
  if (!timeline.dropped) needed = std::min(needed, PeersNeedLogAbove(timeline, plan));
  needed = std::min(needed, LearnersNeedLogAbove(timeline));
  return timeline.leased_until.has_value() ? Lsn::None() : needed;
}

Lsn SegmentCoalescing::PeersNeedLogAbove(SegmentTimeline& timeline,
                                         const CoalescePlan& plan) const {
  const quorum::Membership& membership = timelines_.config().membership;
  PeerBacklog::Scls peers;
  for (size_t i = 0; i < membership.copies(); ++i) {
    if (static_cast<int>(i) == timelines_.place()) continue;
    const NodeId& node = membership.members[i].node;
    const auto reported = timeline.peer_scl.find(node);
    Lsn& scl = peers[node];
    if (reported == timeline.peer_scl.end()) continue;
    scl = reported->second;
    // What else is logged below the floor was undone, and has expired.
    if (scl >= timeline.log.scl()) scl = std::max(scl, plan.floor);
  }
  const uint64_t budget = policy_.disk_low ? 0 : BacklogBudget(timeline);
  const bool is_joining = peers.size() == membership.copies();  // so it does not count itself
  return timeline.backlog.NeededAbove(peers, membership.write + (is_joining ? 1 : 0), budget);
}

// A learner reports no SCL, and needs the log of dropped timelines as well. One that falls out of the
// window starts over.
Lsn SegmentCoalescing::LearnersNeedLogAbove(SegmentTimeline& timeline) const {
  if (timelines_.config().membership.replacing.empty()) return Lsn::Max();
  if (timeline.dropped || !timelines_.serves()) return Lsn::None();
  const uint64_t window =
      policy_.disk_low ? policy_.min_backlog_bytes : 2 * BacklogBudget(timeline);
  const Lsn start = timeline.backlog.WindowStart(window);
  if (start <= timeline.coalesced_at_change) return start;
  SOMETIMES(replacement_outgrows_its_log);
  timeline.outran_learner = true;
  return start;
}

// Half of the pages: log is applied as well as copied, and the copy's size at most doubles.
uint64_t SegmentCoalescing::BacklogBudget(const SegmentTimeline& timeline) const {
  const SegmentConfig& config = timelines_.config();
  const uint64_t first = config.first_page.value();
  uint64_t bytes = (std::max(timeline.log.pages_seen(), first) - first) * config.page_size;
  if (const auto& swept = timeline.sweep.last()) bytes = VersionBytes(swept->usage);
  return std::max(policy_.min_backlog_bytes, bytes / 2);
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
  // Only now: reports lag, so the newest log would always look like a backlog.
  timeline.backlog.OnCoalescing(plan);
  timeline.backlog.OnDeleting(needed);
  timeline.log.CoalesceStarted(plan);
  timeline.coalescing = true;
}

void SegmentCoalescing::Done(TimelineId id, Lsn up_to, const Coalesced& outcome) {
  SegmentTimeline& timeline = timelines_.At(id);
  INVARIANT(timeline.coalescing);
  timeline.coalescing = false;
  const bool done = outcome.status.ok();
  if (timeline.sweep.running()) {
    if (done && outcome.swept.has_value()) {
      const uint64_t stored = outcome.swept->usage.log_bytes;
      timeline.backlog.OnCounted(up_to, quorum::BytesAbove(stored, timeline.log.hot_bytes()));
    }
    return timeline.sweep.Finish(done ? outcome.swept : std::nullopt);
  }
  if (!done) SOMETIMES(coalescing_fails);
  if (done) timeline.log.CoalesceDone(up_to);
  if (done) timeline.followed.OnCoalesced(up_to, timeline.log.gc_floor());
}

}  // namespace hexad::storage_node
