// A segment's side of opening a volume: poll, seal, inventory, fetch, refill, begin
// (docs/internals/recovery.md).
#pragma once

#include "quorum/messages.h"
#include "storage-node/core/retention/segment_holds.h"
#include "storage-node/core/segment_outlet.h"
#include "storage-node/core/segment_timelines.h"

namespace hexad::storage_node {

class SegmentOpenings {
 public:
  SegmentOpenings(SegmentTimelines& timelines, SegmentHolds& holds)
      : timelines_(timelines), holds_(holds) {}

  void On(ConnId conn, const quorum::Poll& request, Instant now, SegmentOutlet& out);
  void On(ConnId conn, const quorum::Seal& request, Instant now, SegmentOutlet& out);
  void On(ConnId conn, const quorum::TakeInventory& request, Instant now, SegmentOutlet& out);
  void On(ConnId conn, const quorum::FetchLog& request, Instant now, SegmentOutlet& out);
  void On(ConnId conn, const quorum::Refill& request, Instant now, SegmentOutlet& out);
  void On(ConnId conn, const quorum::Begin& request, Instant now, SegmentOutlet& out);
  void On(ConnId conn, const quorum::FindCommit& request, Instant now, SegmentOutlet& out);

  void Done(AfterPromise& then, SegmentOutlet& out);
  void Done(AfterLearn& then, SegmentOutlet& out);
  void Done(AfterRefill& then, SegmentOutlet& out);
  void Done(AfterBegin& then, SegmentOutlet& out);

 private:
  // Fills in the history that was left out. nullptr: it is refused, because of who asks, or of the
  // history that the log is to lie on.
  SegmentTimeline* AdmitAlong(ConnId conn, const quorum::Envelope& to, quorum::PgPath& parent,
                              SegmentOutlet& out);
  void AnswerInventory(ConnId conn, const quorum::TakeInventory& request,
                       const SegmentTimeline& timeline, SegmentOutlet& out);

  SegmentTimelines& timelines_;
  SegmentHolds& holds_;
};

}  // namespace hexad::storage_node
