// One segment: this node's copy of one protection group, for every timeline that has pages in it.
//
// What it promises, and when (each answer leaves only after the write that makes it true):
//
//   request         made durable first                  then answered
//   CreateSegment   config, root path                   Created
//   CreateTimeline  a clone's root path, its manifest   Created
//   Seal            promise                             Promised
//   TakeInventory   the parent's path, if it was new    InventoryTaken
//   Refill          the boxcars                         Refilled
//   Begin           promise, path, manifest             Begun
//   Append          the boxcar                          Ack
//
// Refusing starts earlier than promising: from the step that receives a Seal or Begin everything
// older is refused, so that no ack of an old epoch can follow an inventory that does not list its
// record.
//
// The segment itself writes and reads; openings, clones, gossip, coalescing, the scrub and changes of
// membership are parts with names of their own, which share its timelines.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "quorum/base/instant.h"
#include "quorum/messages.h"
#include "storage-node/core/follow/segment_followers.h"
#include "storage-node/core/node_core.h"
#include "storage-node/core/rebuild/segment_rebuild.h"
#include "storage-node/core/segment_clones.h"
#include "storage-node/core/segment_coalescing.h"
#include "storage-node/core/segment_gossip.h"
#include "storage-node/core/segment_membership.h"
#include "storage-node/core/segment_openings.h"
#include "storage-node/core/segment_outlet.h"
#include "storage-node/core/segment_scrub.h"
#include "storage-node/core/segment_timelines.h"

namespace hexad::storage_node {

class Segment {
 public:
  // `disk`: this one; 0 stands for any disk of the node.
  Segment(NodeId self, SegmentConfig config, Incarnation disk = Incarnation())
      : timelines_(std::move(self), std::move(config), disk) {}
  Segment(const Segment&) = delete;  // its parts point to its timelines
  Segment& operator=(const Segment&) = delete;

  // Loading, before the first step: a timeline's durable state, then its boxcars.
  void LoadTimeline(TimelineId timeline, TimelineState state) {
    timelines_.Add(timeline, std::move(state));
  }
  // After the last one.
  void LoadedTimelines() { clones_.KeepForClones(); }
  absl::Status LoadBoxcar(TimelineId timeline, Lsn first_lsn, BytesRef bytes);
  void LoseLog(TimelineId timeline) { timelines_.At(timeline).log.LoseUnknown(); }

  // What makes this new segment durable, and what follows: its first CreateSegment's answer.
  void PlanCreate(ConnId conn, const quorum::Envelope& to, StoreBatch& batch,
                  std::unique_ptr<Continuation>& then) const;

  void Handle(ConnId conn, const quorum::SegmentRequest& request, Instant now, SegmentOutlet& out);
  void OnPersisted(Continuation& then, SegmentOutlet& out);
  // The disk was full: nothing was stored. Undoes what was only in memory and says so.
  void OnNotPersisted(const Continuation& then, SegmentOutlet& out);

  void StreamClosed(ConnId conn);

  void Read(CallId call, const quorum::ReadPage& read, SegmentOutlet& out);
  // After the page's versions were read: has nothing been merged away above them meanwhile?
  bool MayServe(const ReadPlan& plan) const;

  SegmentMembership& membership() { return membership_; }
  const SegmentMembership& membership() const { return membership_; }
  SegmentRebuild& rebuild() { return rebuild_; }
  bool has_work() const { return membership_.has_work() || rebuild_.has_work(); }
  SegmentTimelines& timelines() { return timelines_; }
  const SegmentTimelines& timelines() const { return timelines_; }
  SegmentClones& clones() { return clones_; }
  SegmentHolds& holds() { return holds_; }
  SegmentFollowers& followers() { return followers_; }
  SegmentGossip& gossip() { return gossip_; }
  SegmentCoalescing& coalescing() { return coalescing_; }
  SegmentScrub& scrub() { return scrub_; }
  const SegmentScrub& scrub() const { return scrub_; }

  const SegmentConfig& config() const { return timelines_.config(); }
  size_t hot_bytes() const;
  void Describe(Instant now, std::vector<SegmentDescription>& out) const;
  std::vector<NodeCore::LogToLoad> LogsToLoad() const;
  void CheckInvariants() const;

 private:
  void On(ConnId conn, const quorum::CreateSegment& request, Instant now, SegmentOutlet& out);
  void On(ConnId conn, const quorum::Append& request, Instant now, SegmentOutlet& out);
  void TakeAppend(ConnId conn, const quorum::Append& request, SegmentTimeline& timeline,
                  SegmentOutlet& out);
  void Done(AfterAppend& then, SegmentOutlet& out);
  void Done(AfterRepair& then, SegmentOutlet& out);
  // False: it waits for a membership, or was one, or is refused for its own.
  bool PassesMembership(ConnId conn, const quorum::SegmentRequest& request, Instant now,
                        SegmentOutlet& out);

  // The history that a read is served along; nullptr if its epoch has not begun here.
  static const quorum::PgPath* HistoryOfRead(const quorum::ReadPage& read,
                                             const SegmentTimeline& timeline);
  // Nothing: it can be served. `scl`: along `path`.
  std::optional<quorum::Refused> RefuseRead(const quorum::ReadPage& read, const TimelineLog& log,
                                            const quorum::PgPath& path, Lsn scl) const;

  SegmentTimelines timelines_;
  SegmentHolds holds_{timelines_};
  SegmentOpenings openings_{timelines_, holds_};
  SegmentClones clones_{timelines_};
  SegmentFollowers followers_{timelines_};
  SegmentGossip gossip_{timelines_};
  SegmentCoalescing coalescing_{timelines_};
  SegmentScrub scrub_{timelines_};
  SegmentMembership membership_{timelines_, clones_};
  SegmentRebuild rebuild_{timelines_, clones_};
};

}  // namespace hexad::storage_node
