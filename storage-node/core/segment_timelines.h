// What the parts of a segment share: its timelines, who may act on them, and how boxcars from outside
// get into their logs.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "quorum/base/instant.h"
#include "quorum/messages.h"
#include "storage-node/core/follow/followed_log.h"
#include "storage-node/core/rebuild/copy_condition.h"
#include "storage-node/core/retention/peer_backlog.h"
#include "storage-node/core/segment_lease.h"
#include "storage-node/core/segment_outlet.h"
#include "storage-node/core/sweep/sweep_schedule.h"
#include "storage-node/log/refill_gate.h"
#include "storage-node/log/segment_state.h"
#include "storage-node/log/timeline_log.h"

namespace hexad::storage_node {

// How long a source keeps what a rebuild needs, after each request.
inline constexpr Duration kSourceLease = Duration::Seconds(10);

// A timeline's durable state.
struct TimelineState {
  EpochId promise;
  quorum::PgPath path;
  std::optional<quorum::Manifest> manifest;
  CoalescedMark coalesced;
  bool dropped = false;  // and kept for its clones
};

struct SegmentTimeline {
  SegmentTimeline(TimelineId id, TimelineState state);

  // The highest R that may be accepted. A fork that R has passed holds nothing back.
  Lsn RetentionLimit() const {
    const auto fork = unreleased_forks.lower_bound(retained);
    return fork == unreleased_forks.end() ? Lsn::Max() : *fork;
  }

  TimelineLog log;
  EpochId promised;                             // everything below it is refused
  EpochId promised_durably;                     // <= promised; what recovery's messages need
  std::optional<quorum::PgPath> sealed_parent;  // the history that the promised claimant reads
  std::optional<quorum::Manifest> manifest;     // durable
  // Of the newest manifest that was accepted, durable or on its way.
  EpochId manifest_epoch;
  GeometryEpoch manifest_geometry{0};
  Instant writer_heard = Instant::Never();  // Never(): not since this process started
  EpochId in_use;                           // the last begun one whose writer was heard of
  std::map<NodeId, Lsn> peer_scl;           // along the begun path, as gossip told
  Lsn scl_at_last_gossip;
  uint32_t branch_waits = 0;  // asks that put the head before a branch, since the SCL last moved
  Instant gossip_due;
  std::optional<uint64_t> confirmed_digest;  // the last GossipDigest that a peer's summary matched
  std::set<NodeId> differing_peers;          // by their summaries, until they respond to gossip
  bool asking = false;
  // A peer that has more than there was room for in the hot log.
  std::optional<std::pair<NodeId, GossipRest>> more_at;
  bool coalescing = false;  // or sweeping
  SweepSchedule sweep;
  quorum::PageSet freeable;        // if it is dropped: pages that no member's clones read
  Lsn retained;                    // the highest R that was accepted, durable or on its way
  Lsn stored_vdl;                  // the stored mark has at least this VDL
  std::set<Lsn> unreleased_forks;  // of the clones through it
  bool released = false;  // a clone that a quorum stores; the repairer repeats it after a restart
  // Versions that peers read under one generation fit together. A sweep or a page repair resets it
  // to 0, and the next request begins another one.
  uint64_t generation = 0;
  bool dropping = false;  // asked for, not yet durable
  bool dropped = false;
  int adopting = 0;   // histories that are being written: no coalescing starts meanwhile
  bool held = false;  // by a fill or rebuild, or as this disk is out: no coalescing starts either
  Lsn awaited;        // a joining disk waits until the page store here holds everything up to it
  std::optional<ConnId> writer_conn;  // the stream on which the writer was heard, while that lasts
  std::optional<ConnId> begin_conn;   // the same for the last Begin, which came at `begin_heard`
  Instant begin_heard;
  bool rebasing = false;  // a rebuild is writing its history or mark: Begin is refused meanwhile
  std::optional<Instant> leased_until;  // a peer copies from it: its GC floor and log stay
  CopyCondition condition;
  SegmentLease writer_lease;
  FollowedLog followed;
  PeerBacklog backlog;
  Lsn coalesced_at_change;      // when the membership last changed
  bool outran_learner = false;  // the replacement has cost too much space: the GC floor moves again
  bool lacks_old_log = false;   // a peer could not send the log that follows this copy's SCL
  RefillGate refills;
  bool dormant = false;  // see SegmentTimelines::active
};

// A history that came from outside: not empty, of this timeline, and whole in itself.
absl::Status CheckHistory(const quorum::PgPath& path, TimelineId timeline);

// False if there is a gap between `scl` and the first of these boxcars, or if there are none.
bool ContinuesChain(const std::vector<BytesRef>& boxcars, Lsn scl);

class SegmentTimelines {
 public:
  SegmentTimelines(NodeId self, SegmentConfig config, Incarnation disk)
      : self_(std::move(self)), disk_(disk), config_(std::move(config)), place_(FindPlace()) {}

  const NodeId& self() const { return self_; }
  Incarnation disk() const { return disk_; }
  const SegmentConfig& config() const { return config_; }
  PgId pg() const { return config_.membership.pg; }

  // --- this disk in the membership
  // Its index; nothing if it is out.
  std::optional<int> place() const { return place_; }
  // It is a member and whole: it answers, gossips and scrubs.
  bool serves() const { return place_.has_value() && !filling_; }
  // REQUIRES: both are durable.
  void Become(quorum::Membership membership, bool filling);
  // The time of the first call since the node started, or since Become.
  Instant MemberSince(Instant now);
  // Nothing if this disk serves, under the envelope's membership.
  std::optional<quorum::Refused> RefuseMembership(const quorum::Envelope& envelope) const;

  // --- the timelines, by id
  auto begin() const { return timelines_.begin(); }
  auto end() const { return timelines_.end(); }
  bool empty() const { return timelines_.empty(); }
  size_t size() const { return timelines_.size(); }
  void Add(TimelineId id, TimelineState&& state);
  void Erase(TimelineId id);
  // REQUIRES: it is here.
  SegmentTimeline& At(TimelineId id);
  const SegmentTimeline* Find(TimelineId id) const;
  // Nothing if it is not here, or about to go. One that is kept for its clones is here.
  SegmentTimeline* Here(TimelineId id);
  // Only if it also answers.
  SegmentTimeline* Alive(TimelineId id);
  const SegmentTimeline* Alive(TimelineId id) const;

  // --- dormant copies (idle/dormancy.h)
  // Periodic work visits only these. Every method that returns a mutable timeline makes it active, so a
  // dormant one is unchanged. Only Suspend and Erase remove an entry.
  const std::map<TimelineId, SegmentTimeline*>& active() const { return active_; }
  void Suspend(TimelineId id);
  void ActivateAll();
  // Changes with the set of dormant copies, and of all: the key of whatever is cached about them.
  uint64_t dormant_version() const { return dormant_version_; }

  // --- rebuilds
  // Timelines that are not here, and that no writer may create.
  std::map<TimelineId, PartialCopy>& partial() { return partial_; }
  const std::map<TimelineId, PartialCopy>& partial() const { return partial_; }
  // Starts, extends or ends a peer's lease.
  void Lease(SegmentTimeline& timeline, std::optional<Instant> until) const;
  // Freezes or unfreezes the GC floor, and returns whether a sweep may run. A replacement freezes it,
  // but without a lease only until the disk is low or the learner is outrun: it may have stalled.
  bool UpdateFloorFreeze(SegmentTimeline& timeline, bool disk_low) const;
  // Before a peer's request for versions is planned.
  void BeginGeneration(TimelineId id, Instant now);

  // --- admission
  // The timeline if the envelope may act on it; otherwise nullptr, and `refusal` says why.
  // REQUIRES: RefuseMembership has let it pass.
  SegmentTimeline* Admit(const quorum::Envelope& envelope, quorum::Refused& refusal);
  // The same for recovery's messages, which need the promise of exactly this epoch.
  SegmentTimeline* AdmitPromised(const quorum::Envelope& envelope, quorum::Refused& refusal);
  quorum::Refused Refusal(const quorum::Envelope& envelope, quorum::RefusalReason reason,
                          const std::string& message) const;

  // --- boxcars from outside
  // Decodes and checks a boxcar, and takes it into the log.
  struct Taken {
    std::optional<Lsn> first_lsn;  // nothing: it was here already
    quorum::BoxcarHeader header;
  };
  absl::StatusOr<Taken> TakeBoxcar(SegmentTimeline& timeline, TimelineId id, const BytesRef& bytes,
                                   const quorum::PgPath& path) const;
  // Takes all or none of them; adds their writes to `batch`.
  absl::StatusOr<std::vector<Lsn>> TakeBoxcars(SegmentTimeline& timeline, TimelineId id,
                                               const std::vector<BytesRef>& boxcars,
                                               const quorum::PgPath& path, StoreBatch& batch) const;

  // --- what a clone's history takes from other timelines
  TimelineLog::Ancestors AncestorsOf(const quorum::Path& path) const;
  // DATA_LOSS if an ancestor's log is not whole up to where the history leaves it.
  absl::Status CheckAncestors(const quorum::PgPath& history) const;
  // One more than the highest page that any record named in this history, or beside it; 0 = none.
  uint64_t PagesSeen(const TimelineLog& log) const;

 private:
  std::optional<int> FindPlace() const { return config_.membership.IndexOf(self_, disk_); }
  SegmentTimeline& Activate(TimelineId id, SegmentTimeline& timeline);

  NodeId self_;
  Incarnation disk_;
  SegmentConfig config_;
  std::optional<int> place_;
  bool filling_ = false;
  std::optional<Instant> member_since_;
  std::map<TimelineId, SegmentTimeline> timelines_;
  std::map<TimelineId, SegmentTimeline*> active_;  // those of timelines_ that are not dormant
  uint64_t dormant_version_ = 1;
  std::map<TimelineId, PartialCopy> partial_;
};

// The last of AncestorsOf; nullptr if there is none.
const SegmentTimeline* ParentOf(const SegmentTimelines& timelines, const quorum::Path& path);

}  // namespace hexad::storage_node
