#include "storage-node/core/idle/dormancy.h"

#include <algorithm>

#include "quorum/base/marks.h"
#include "storage-node/core/idle/gossip_summaries.h"
#include "storage-node/core/retention/segment_expiry.h"
#include "storage-node/log/undone_log.h"

namespace hexad::storage_node {
namespace {

bool IsInUse(const SegmentTimeline& timeline) {
  return timeline.writer_conn.has_value() || timeline.begin_conn.has_value() ||
         timeline.leased_until.has_value() || timeline.followed.is_kept() ||
         timeline.log.read_hold() != Lsn::Max();
}

bool IsBeingChanged(const SegmentTimeline& timeline) {
  return timeline.coalescing || timeline.dropping || timeline.adopting > 0 || timeline.held ||
         timeline.rebasing;
}

bool NeedsGossip(const SegmentTimelines& timelines, const SegmentTimeline& timeline) {
  if (timeline.log.is_damaged() || timeline.asking || timeline.more_at.has_value() ||
      timeline.lacks_old_log) {
    return true;
  }
  if (timeline.dropped || timelines.config().membership.members.size() < 2) return false;
  return IsBehind(timeline) || !IsConfirmed(timelines, timeline) ||
         !timeline.differing_peers.empty();
}

bool NeedsCoalescer(const SegmentTimeline& timeline) {
  const TimelineLog& log = timeline.log;
  return log.hot_bytes() > 0 || log.coalesced() < timeline.awaited ||
         (!timeline.dropped && !EndOfUndoneLog(log).IsNone()) || !timeline.sweep.is_settled() ||
         (timeline.sweep.keeps_log() && !IsEmptyClone(timeline));
}

}  // namespace

bool IsEmptyClone(const SegmentTimeline& timeline) {
  const TimelineLog& log = timeline.log;
  return !timeline.dropped && log.pages_seen() == 0 && log.hot_bytes() == 0 &&
         !log.coalesced().IsNone() && log.coalesced() <= log.InheritedUpTo();
}

bool IsUnopenedClone(const SegmentTimeline& timeline) {
  return timeline.promised == EpochId::Root() && IsEmptyClone(timeline);
}

bool IsBehind(const SegmentTimeline& timeline) {
  const TimelineLog& log = timeline.log;
  return log.has_gap() || log.BranchesWholeTo() < Lsn::Max() ||
         std::ranges::any_of(
             timeline.peer_scl, [&log](const auto& peer) { return peer.second > log.scl(); });
}

bool IsConfirmed(const SegmentTimelines& timelines, const SegmentTimeline& timeline) {
  return !timeline.log.is_damaged() &&
         (IsUnopenedClone(timeline) ||
          timeline.confirmed_digest == GossipDigest(timelines, timeline.log));
}

bool HasPendingWork(const SegmentTimelines& timelines, const SegmentTimeline& timeline) {
  return !timelines.serves() || !timelines.config().membership.replacing.empty() ||
         NeedsCoalescer(timeline) || IsInUse(timeline) || IsBeingChanged(timeline) ||
         NeedsGossip(timelines, timeline) || HasVdlToStore(timelines, timeline);
}

void SuspendIfIdle(SegmentTimelines& timelines, TimelineId id, Instant now) {
  const SegmentTimeline* timeline = timelines.Find(id);
  if (timeline == nullptr || timeline->condition.pace.IsActive(now)) return;
  if (HasPendingWork(timelines, *timeline)) return;
  SOMETIMES(copy_becomes_dormant);
  timelines.Suspend(id);
}

}  // namespace hexad::storage_node
