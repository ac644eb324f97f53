#include "storage-node/core/segment_gossip.h"

#include <algorithm>
#include <iterator>

#include "quorum/base/check.h"
#include "quorum/base/marks.h"
#include "storage-node/core/idle/dormancy.h"
#include "storage-node/log/meta_keys.h"

namespace hexad::storage_node {

using quorum::PgPath;
using quorum::RefusalReason;

namespace {

// A segment that lacks nothing it knows of asks this much less often.
constexpr int64_t kQuietFactor = 5;

// A branch waits for so many asks about the head that bring nothing.
constexpr uint32_t kMaxBranchWaits = 16;

// The head's SCL stays below the VDL for ever if the last commit went to another PG. So a branch
// that has waited for long enough gets every second ask.
const quorum::Branch* BranchToAskFor(SegmentTimeline& timeline) {
  if (const quorum::Branch* branch = timeline.log.BranchToFill()) return branch;
  const quorum::Branch* waiting = timeline.log.BranchToFill(/*trust_scl=*/true);
  timeline.branch_waits = waiting == nullptr ? 0 : timeline.branch_waits + 1;
  if (timeline.branch_waits <= kMaxBranchWaits) return nullptr;
  timeline.branch_waits = kMaxBranchWaits - 1;
  return waiting;
}

}  // namespace

void SegmentGossip::Ask(TimelineId id, SegmentTimeline& timeline, const NodeId& peer,
                        SegmentOutlet& out) {
  quorum::GossipAsk ask;
  ask.to = {id, timelines_.pg(), timeline.log.begun().path.epoch(),
            timelines_.config().membership.epoch};
  ask.asker = timelines_.self();
  ask.scl = timeline.log.scl();
  ask.history = timeline.log.history_checksum();
  if (ask.to.membership_epoch > MembershipEpoch(1)) ask.membership = timelines_.config().membership;
  // A branch that is not whole holds the coalescer up: it comes first.
  if (const quorum::Branch* branch = BranchToAskFor(timeline)) {
    SOMETIMES(gossip_about_a_branch);
    ask.branch = branch->left_by;
    ask.scl = timeline.log.SclOn(PgPath::Of(*branch));
  }
  timeline.asking = true;
  timeline.more_at.reset();
  out.Emit(AskPeer{peer, std::move(ask)});
}

int SegmentGossip::AskPeers(Instant now, Duration every, Prng& prng, SegmentOutlet& out) {
  const auto& members = timelines_.config().membership.members;
  if (members.size() < 2 || !timelines_.serves()) return 0;
  int asked = 0;
  for (const auto& [id, active] : timelines_.active()) {
    SegmentTimeline& timeline = *active;
    if (now >= timeline.leased_until.value_or(Instant::Never())) timelines_.Lease(timeline, {});
    if (timeline.asking || timeline.dropping || now < timeline.gossip_due) continue;
    const TimelineLog& log = timeline.log;
    if (timeline.dropped && !log.is_damaged()) continue;
    const bool lacks_branch = log.BranchesWholeTo() < Lsn::Max();
    bool behind = IsBehind(timeline) || BUGGIFY(gossip_although_whole);
    const bool confirmed = !behind && IsConfirmed(timelines_, timeline);
    // Only a hint: the VDL is also above the SCL if the last commit went to another PG.
    behind = behind || (!confirmed && log.vdl_heard() > log.scl());
    const bool moving = log.scl() != timeline.scl_at_last_gossip;
    timeline.scl_at_last_gossip = log.scl();
    if (moving) timeline.branch_waits = 0;
    // The writer may still close a gap in the head, but it sends nothing of a branch.
    timeline.gossip_due = now + every * (lacks_branch || (behind && !moving) ? 1 : kQuietFactor);
    if (confirmed) {
      const auto& peers = timeline.differing_peers;
      if (peers.empty()) continue;
      Ask(id, timeline, *std::next(peers.begin(), static_cast<ptrdiff_t>(prng.Below(peers.size()))),
          out);
      ++asked;
      continue;
    }
    size_t pick = prng.Below(members.size() - 1);
    if (static_cast<int>(pick) == timelines_.place()) pick = members.size() - 1;
    if (members[pick].node == timelines_.self()) continue;  // this node's other disk
    Ask(id, timeline, members[pick].node, out);
    ++asked;
  }
  return asked;
}

void SegmentGossip::Answer(CallId call, const quorum::GossipAsk& ask, SegmentOutlet& out) {
  SegmentTimeline* const found = timelines_.Here(ask.to.timeline);
  const auto refuse = [&](RefusalReason reason, std::string why) {
    out.Emit(CallRefused{call, timelines_.Refusal(ask.to, reason, std::move(why))});
  };
  if (auto refused = timelines_.RefuseMembership(ask.to)) {
    return out.Emit(CallRefused{call, *std::move(refused)});
  }
  if (found == nullptr) return refuse(RefusalReason::kUnknownSegment, "no such timeline");
  SegmentTimeline& timeline = *found;
  // A branch ends at a recovered VDL, so no recovery can annul any of it. The asker may need it to
  // make room for a recovery's refills.
  if (ask.branch.has_value()) return AnswerBranch(call, ask, timeline, out);
  const PgPath& begun = timeline.log.begun();
  // Sealed: until the opening is over, what this segment holds is the opening's alone to read.
  if (timeline.promised > begun.path.epoch()) {
    SOMETIMES(gossip_asked_of_a_sealed_segment);
    return refuse(RefusalReason::kStaleEpoch, "sealed by an opening");
  }
  // An asker that missed an opening is an ancestor on this history, or on a branch that it left,
  // and may have what follows.
  const auto theirs = quorum::HistoryOf(begun, ask.to.epoch);
  if (!theirs.has_value()) {
    // A dormant copy would not learn of that epoch from summaries while its writer is busy.
    const bool is_member = timelines_.config().membership.IndexOf(ask.asker).has_value();
    if (is_member && ask.to.epoch > begun.path.epoch()) timeline.differing_peers.insert(ask.asker);
    return refuse(RefusalReason::kStaleEpoch, "that epoch is not on this segment's history");
  }
  if (ask.to.epoch == begun.path.epoch()) {
    Lsn& scl = timeline.peer_scl[ask.asker];
    scl = std::max(scl, ask.scl);
  }
  LogPlan plan;
  plan.envelope = ask.to;
  plan.envelope.epoch = begun.path.epoch();
  plan.path = begun;
  plan.after = begun.SclFrom(*theirs, ask.scl);
  plan.scl = timeline.log.scl();
  plan.up_to = plan.scl;
  // Who lacks part of a branch tells no SCL beyond it, so that nobody drops what it needs.
  plan.scl = std::min(plan.scl, timeline.log.BranchesWholeTo());
  plan.vdl_heard = timeline.log.vdl_heard();
  plan.in_use = timeline.in_use == begun.path.epoch();
  if (ask.history == timeline.log.history_checksum()) plan.head = PgPath();
  out.Emit(ServeGossip{call, std::move(plan)});
}

void SegmentGossip::AnswerBranch(CallId call, const quorum::GossipAsk& ask,
                                 const SegmentTimeline& timeline, SegmentOutlet& out) {
  const PgPath& begun = timeline.log.begun();
  const quorum::Branch* branch = quorum::BranchLeftBy(begun, *ask.branch);
  if (branch == nullptr || ask.to.epoch != begun.path.epoch()) {
    out.Emit(CallRefused{call, timelines_.Refusal(ask.to, RefusalReason::kStaleEpoch,
                                                  "that branch is not kept here")});
    return;
  }
  LogPlan plan;
  plan.envelope = ask.to;
  plan.path = PgPath::Of(*branch);
  plan.head = ask.history == timeline.log.history_checksum() ? PgPath() : begun;
  plan.branch = ask.branch;
  plan.after = ask.scl;
  plan.scl = std::min(timeline.log.SclOn(plan.path), branch->end.tail);
  plan.up_to = plan.scl;
  out.Emit(ServeGossip{call, std::move(plan)});
}

std::optional<PgPath> SegmentGossip::HistoryOfFill(const quorum::GossipFill& fill,
                                                   const SegmentTimeline& timeline) const {
  const PgPath& ours = timeline.log.begun();
  if (!fill.branch.has_value()) {
    const bool same = fill.begun.path.epoch() == ours.path.epoch();
    return same && !(fill.begun == ours) ? std::nullopt : std::optional(fill.begun);
  }
  if (!(fill.begun == ours)) return std::nullopt;
  const quorum::Branch* branch = quorum::BranchLeftBy(ours, *fill.branch);
  return branch == nullptr ? std::nullopt : std::optional(PgPath::Of(*branch));
}

void SegmentGossip::Take(const PeerAnswered& answered, SegmentOutlet& out) {
  SegmentTimeline* const found = timelines_.Here(answered.timeline);
  if (found == nullptr) return;
  SegmentTimeline& timeline = *found;
  timeline.asking = false;
  if (answered.fill || answered.refused) timeline.differing_peers.erase(answered.peer);
  if (!answered.fill.has_value() || timelines_.RefuseMembership(answered.fill->from)) return;
  quorum::GossipFill fill = *answered.fill;
  // An epoch has one history: if this one has begun here since, the answer comes too late.
  const PgPath& ours = timeline.log.begun();
  if (fill.begun.path.empty() && fill.from.epoch == ours.path.epoch()) {
    fill.begun = ours;
  } else if (!CheckHistory(fill.begun, answered.timeline).ok()) {
    return;
  }
  if (fill.begun.path.epoch() < timeline.promised && !fill.branch.has_value()) {
    SOMETIMES(gossip_comes_too_late);
    return;
  }
  const auto history = HistoryOfFill(fill, timeline);
  if (!history.has_value()) return;
  HearPeer(answered.peer, fill, timeline);
  const Lsn scl = timeline.log.SclOn(*history);
  if (fill.scl > scl && !ContinuesChain(fill.boxcars, scl)) timeline.lacks_old_log = true;
  Room room = RoomAskedBy(fill, *history, timeline);
  // A running coalescing may make room. If it does not, the boxcar is asked for when it has ended.
  const bool is_deferred = room.first_at_any_rate && timeline.coalescing;
  if (is_deferred) room.first_at_any_rate = false;
  const std::vector<BytesRef> boxcars = RoomFor(fill, room, out);
  const bool cut_short = boxcars.size() < fill.boxcars.size();
  AfterGossip then;
  then.timeline = answered.timeline;
  then.peer = answered.peer;
  then.more = fill.more || cut_short;
  if (then.more && fill.branch.has_value() && timeline.branch_waits > 0) {
    timeline.branch_waits = kMaxBranchWaits;  // the next ask is for the rest
  }
  if (room.unblocks) then.rest = GossipRest::kWithRoomForTheChain;
  const bool took_one = room.first_at_any_rate && boxcars.size() == 1;
  if (cut_short && (took_one || is_deferred)) then.rest = GossipRest::kAtOnce;
  StoreBatch batch;
  auto taken = timelines_.TakeBoxcars(timeline, answered.timeline, boxcars, *history, batch);
  if (!taken.ok()) {
    SOMETIMES(gossip_brings_what_does_not_fit);
    return;
  }
  then.taken = *std::move(taken);
  const EpochId proven = ProvenBy(fill, boxcars, then.more);
  // While another history is being written, this one would land on top of it.
  if (proven > timeline.log.begun().path.epoch() && timeline.adopting == 0) {
    LearnFrom(fill, proven, timeline, then, batch);
  }
  if (batch.ops.empty()) {
    if (!cut_short) return;
    timeline.more_at = {answered.peer, then.rest};
    may_wait_ = true;
    return;
  }
  timeline.asking = true;  // until they are durable
  out.Persist(timelines_.pg(), std::move(batch), {std::move(then)});
}

void SegmentGossip::HearPeer(const NodeId& peer, const quorum::GossipFill& fill,
                             SegmentTimeline& timeline) {
  const EpochId theirs = fill.begun.path.epoch();
  if (theirs != timeline.log.begun().path.epoch() || fill.branch.has_value()) return;
  Lsn& scl = timeline.peer_scl[peer];
  scl = std::max(scl, fill.scl);
  timeline.log.HearVdl(theirs, fill.vdl_heard);
}

SegmentGossip::Room SegmentGossip::RoomAskedBy(const quorum::GossipFill& fill,
                                               const PgPath& history,
                                               const SegmentTimeline& timeline) {
  const bool branch_waited = fill.branch.has_value() && timeline.branch_waits > 0;
  const quorum::Branch* lacking = timeline.log.BranchToFill(/*trust_scl=*/branch_waited);
  Room room;
  room.unblocks = lacking == nullptr ? !fill.branch.has_value() : fill.branch == lacking->left_by;
  if (!room.unblocks) return room;
  room.whole_to = timeline.log.SclOn(history);
  room.first_at_any_rate = fill.branch.has_value() || timeline.log.vdl_heard() > timeline.log.scl();
  return room;
}

// Records of an epoch prove that its Begin reached a write quorum, and so does a peer that heard
// its writer: only then is its path learned from a peer, so that a half-begun epoch does not
// spread. A part of a long answer may end in an epoch before theirs: then the history up to that
// one is learned, and the next part asked for.
EpochId SegmentGossip::ProvenBy(const quorum::GossipFill& fill,
                                const std::vector<BytesRef>& boxcars, bool more) {
  EpochId proven = fill.in_use && !more ? fill.begun.path.epoch() : EpochId::Root();
  for (const BytesRef& bytes : boxcars) {
    const auto boxcar = quorum::DecodeBoxcar(bytes);
    if (boxcar.ok()) proven = std::max(proven, boxcar->header.epoch);
  }
  return proven;
}

// Bytes that fail a check are not counted and not passed on; another peer is asked next time.
//
// Nothing of the head's is in a hurry while a branch holds the coalescer up (`whole_to` None()).
// And a peer that has lost a boxcar leaves it out and sends what follows. That cannot be coalesced
// before the gap is closed; if it could take the room of what closes the gap, nothing would ever do
// so.
std::vector<BytesRef> SegmentGossip::RoomFor(const quorum::GossipFill& fill, Room asked,
                                             const SegmentOutlet& out) const {
  Lsn whole_to = asked.whole_to;
  std::vector<BytesRef> room;
  size_t bytes = 0;
  for (const BytesRef& boxcar : fill.boxcars) {
    const auto decoded = quorum::DecodeBoxcar(boxcar);
    if (!decoded.ok()) break;
    const bool follows = decoded->header.pg_prev <= whole_to;
    const bool at_any_rate = asked.first_at_any_rate && follows && room.empty();
    if (!at_any_rate && !out.MayTake(follows, bytes)) {
      SOMETIMES(gossip_brings_more_than_there_is_room_for);
      break;
    }
    if (follows) whole_to = std::max(whole_to, decoded->header.last_lsn);
    bytes += boxcar.size();
    room.push_back(boxcar);
  }
  return room;
}

void SegmentGossip::LearnFrom(const quorum::GossipFill& fill, EpochId proven,
                              SegmentTimeline& timeline, AfterGossip& then, StoreBatch& batch) {
  auto history = quorum::HistoryOf(fill.begun, proven);
  if (!history.has_value() || !timeline.log.CanAdopt(*history)) return;
  PgPath path = *std::move(history);
  SOMETIMES(segment_learns_an_epoch_by_gossip);
  ++timeline.adopting;
  timeline.promised = std::max(timeline.promised, proven);
  then.promised = timeline.promised;
  const PgId pg = timelines_.pg();
  batch.ops.push_back(PutMeta{PromiseKey(pg, then.timeline), Encode(then.promised)});
  batch.ops.push_back(PutMeta{PathKey(pg, then.timeline), Encode(path)});
  then.path = std::move(path);
}

void SegmentGossip::Done(AfterGossip& then, SegmentOutlet& out) {
  SegmentTimeline& timeline = timelines_.At(then.timeline);
  timeline.asking = false;
  for (const Lsn first : then.taken) timeline.log.MarkDurable(first);
  if (then.path.has_value()) {
    --timeline.adopting;
    timeline.promised_durably = std::max(timeline.promised_durably, then.promised);
    timeline.in_use = then.path->path.epoch();
    timeline.log.Adopt(*std::move(then.path));
    timeline.peer_scl.clear();
  }
  if (!then.more) return;
  SOMETIMES(gossip_in_several_parts);
  timeline.more_at = {then.peer, then.rest};
  GoOn(out);
}

// A segment that has to catch up by several times the hot log's limit would otherwise get that much
// in each of gossip's periods, however fast the coalescer is. What follows the chain is asked for
// as soon as RoomFor would take it: the hot log may be full for good of what dead writers left.
// What the coalescer waits for comes boxcar by boxcar then, each of which would otherwise take a
// period. That can cost the peer two full answers for each boxcar.
void SegmentGossip::GoOn(SegmentOutlet& out) {
  may_wait_ = !timelines_.serves();
  if (may_wait_) return;
  for (const auto& [id, active] : timelines_.active()) {
    SegmentTimeline& timeline = *active;
    if (!timeline.more_at.has_value()) continue;
    may_wait_ = true;
    if (timeline.asking || timeline.dropping) continue;
    const auto [peer, rest] = *timeline.more_at;
    const bool needs_room = rest != GossipRest::kAtOnce || timeline.coalescing;
    if (needs_room && !out.MayTake(/*closes_gap=*/rest != GossipRest::kWithRoom)) continue;
    Ask(id, timeline, peer, out);
  }
}

}  // namespace hexad::storage_node
