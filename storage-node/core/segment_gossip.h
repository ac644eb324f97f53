// A segment's gossip: what it pulls from peers.
//
// Gossip is pull: "I am whole up to SCL on this history; what follows?" It closes the gaps that a
// writer need not care about once four have acknowledged (Verbitski 2017, section 3.3). It also
// tells each segment how far its peers are, and with that which part of the hot log nobody can need
// any more.
#pragma once

#include <optional>
#include <vector>

#include "quorum/base/prng.h"
#include "quorum/messages.h"
#include "storage-node/core/idle/gossip_summaries.h"
#include "storage-node/core/segment_outlet.h"
#include "storage-node/core/segment_timelines.h"

namespace hexad::storage_node {

class SegmentGossip {
 public:
  explicit SegmentGossip(SegmentTimelines& timelines) : timelines_(timelines) {}

  // Asks a peer about each timeline whose time has come. How many questions that made.
  int AskPeers(Instant now, Duration every, Prng& prng, SegmentOutlet& out);
  void Answer(CallId call, const quorum::GossipAsk& ask, SegmentOutlet& out);
  void Take(const PeerAnswered& answered, SegmentOutlet& out);
  void Done(AfterGossip& then, SegmentOutlet& out);
  // Goes on with what ended for want of room, now that there may be some.
  void GoOn(SegmentOutlet& out);
  // False if GoOn has nothing to do.
  bool may_wait() const { return may_wait_; }
  const std::vector<DormantDigests::Copy>& dormant_digests() { return digests_.Of(timelines_); }

 private:
  // What a peer has told about itself with a fill of the head.
  static void HearPeer(const NodeId& peer, const quorum::GossipFill& fill,
                       SegmentTimeline& timeline);
  // How much a fill is needed.
  struct Room {
    bool unblocks = false;  // the coalescer waits for this history
    Lsn whole_to;           // what follows that makes room; None(): nothing does
    bool first_at_any_rate = false;
  };
  static Room RoomAskedBy(const quorum::GossipFill& fill, const quorum::PgPath& history,
                          const SegmentTimeline& timeline);
  // Those of its boxcars that there is room for.
  std::vector<BytesRef> RoomFor(const quorum::GossipFill& fill, Room asked,
                                const SegmentOutlet& out) const;
  void AnswerBranch(CallId call, const quorum::GossipAsk& ask, const SegmentTimeline& timeline,
                    SegmentOutlet& out);
  // The history that a fill's boxcars belong to; nothing if it is none of this segment's business.
  std::optional<quorum::PgPath> HistoryOfFill(const quorum::GossipFill& fill,
                                              const SegmentTimeline& timeline) const;
  // The newest epoch that a fill, of which these boxcars were taken, proves to have begun.
  static EpochId ProvenBy(const quorum::GossipFill& fill, const std::vector<BytesRef>& boxcars,
                          bool more);
  // The history up to the epoch `proven`, as a peer knows it, becomes this segment's with `batch`.
  void LearnFrom(const quorum::GossipFill& fill, EpochId proven, SegmentTimeline& timeline,
                 AfterGossip& then, StoreBatch& batch);
  void Ask(TimelineId id, SegmentTimeline& timeline, const NodeId& peer, SegmentOutlet& out);

  SegmentTimelines& timelines_;
  DormantDigests digests_;
  bool may_wait_ = false;  // true whenever a timeline has `more_at`
};

}  // namespace hexad::storage_node
