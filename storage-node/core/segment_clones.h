// A segment's timelines as a family: clones are made out of their parents, and keep what they see
// of them (docs/internals/forks.md). Which clones continue a timeline is told by their histories: a clone's
// root is on its path for ever.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "quorum/messages.h"
#include "storage-node/core/segment_outlet.h"
#include "storage-node/core/segment_timelines.h"

namespace hexad::storage_node {

// False if `all` has it already.
bool AddOnce(quorum::Inherited from, std::vector<quorum::Inherited>& all);

class SegmentClones {
 public:
  explicit SegmentClones(SegmentTimelines& timelines) : timelines_(timelines) {}

  void On(ConnId conn, const quorum::CreateTimeline& request, Instant now, SegmentOutlet& out);
  // A timeline was written, be it a clone or the segment's first one.
  void Done(AfterCreate& then, SegmentOutlet& out);
  void NotCreated(TimelineId timeline);
  // Tells each timeline what clones see of it, and which forks limit its R.
  void KeepForClones();
  // Keeps what clones that are about to be rebuilt inherit. REQUIRES: the ancestors hold it.
  void Pin(const std::vector<quorum::Inherited>& inherited);
  void UnpinAll();
  // These clones no longer limit their ancestors' R. Unknown ones are ignored.
  void Release(const std::vector<TimelineId>& clones);

  // --- dropping. From StartDrop on the timeline answers nobody.
  void StartDrop(TimelineId timeline);
  // No other timeline lives here: the whole segment goes with this one.
  bool IsLast(TimelineId timeline) const;
  // A dropped timeline without a clone, as an interrupted rebuild leaves it.
  std::optional<TimelineId> UnusedAncestor() const;
  TimelineDrop PlanDrop(TimelineId timeline, StoreBatch& batch);
  void FinishDrop(TimelineId timeline, const TimelineDrop& plan, bool persisted);

 private:
  // Clones that are being written; asked for twice, a clone may be written twice at once.
  struct Creation {
    quorum::PgPath history;
    int in_flight = 0;
  };

  // Why a clone cannot be made here, or not yet.
  std::optional<quorum::Refused> RefuseClone(const quorum::CreateTimeline& request);
  void EndCreation(TimelineId timeline);

  SegmentTimelines& timelines_;
  std::map<TimelineId, Creation> creating_;
  std::vector<quorum::Inherited> pins_;
};

}  // namespace hexad::storage_node
