// When a segment's log becomes pages, and which part of it. One coalescing at a time per node, which
// asks its segments.
#pragma once

#include <optional>

#include "storage-node/core/segment_timelines.h"
#include "storage-node/core/sweep/unread_pages.h"
#include "storage-node/log/plans.h"

namespace hexad::storage_node {

class SegmentCoalescing {
 public:
  explicit SegmentCoalescing(SegmentTimelines& timelines) : timelines_(timelines) {}

  // How much log the node can afford to keep for others.
  struct Policy {
    bool disk_low = false;
    uint64_t min_backlog_bytes = 0;  // kept for an absent member however small the copy is
  };
  void SetPolicy(const Policy& policy) { policy_ = policy; }

  // Has a timeline been opened so often that its history should be told more shortly, which waits
  // for what lies before the newest opening to be coalesced here (docs/internals/forks.md, Short paths)?
  bool HasLongPath() const;
  // That, or a joining disk waits for pages that are still log here.
  bool IsUrgent() const;
  // Makes it urgent until the timeline is coalesced up to `lsn`.
  void Request(TimelineId id, Lsn lsn);
  // Has a timeline the hot log that a coalescing waits for: `bytes`, and less for its first one.
  bool IsDue(size_t bytes) const;
  // The timeline with the most hot log, if it is due and some of it may leave.
  std::optional<CoalescePlan> Plan(size_t bytes);
  // The timeline's hot log, however small, if the GC floor waits for it. On a low disk also
  // from 1 MiB, because hot log counts as used space.
  std::optional<CoalescePlan> PlanForFloor(TimelineId id, bool disk_low);
  // A sweep of the timeline, if one is due.
  std::optional<CoalescePlan> PlanSweep(TimelineId id, SweepTrigger trigger, bool disk_low);
  void Done(TimelineId id, Lsn up_to, const Coalesced& outcome);

  UnreadPagesPoll& unread_pages() { return unread_pages_; }

 private:
  static bool IsBusy(const SegmentTimeline& timeline) {
    return timeline.coalescing || timeline.dropping || timeline.adopting > 0 || timeline.held;
  }
  // How much hot log a coalescing of it waits for: less for its first one.
  size_t DueAt(const TimelineLog& log, size_t bytes) const;
  // The stored log up to this may go once `coalesced` is; None() if all of it stays.
  Lsn LogNeededAbove(SegmentTimeline& timeline, const CoalescePlan& plan) const;
  Lsn PeersNeedLogAbove(SegmentTimeline& timeline, const CoalescePlan& plan) const;
  Lsn LearnersNeedLogAbove(SegmentTimeline& timeline) const;
  // How much log is worth keeping for a member, given what a rebuild would copy.
  uint64_t BacklogBudget(const SegmentTimeline& timeline) const;
  // Fills what the log does not know: pages, marks, what may be dropped; and starts the plan.
  void Complete(TimelineId id, SegmentTimeline& timeline, CoalescePlan& plan);

  SegmentTimelines& timelines_;
  UnreadPagesPoll unread_pages_{timelines_};
  Policy policy_;
};

}  // namespace hexad::storage_node
