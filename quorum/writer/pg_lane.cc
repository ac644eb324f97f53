// The log side of a lane: opening, sealing, sending, keeping. What its segments answer is in
// pg_lane_members.cc.
#include "quorum/writer/pg_lane.h"

#include <algorithm>
#include <utility>

#include "quorum/base/check.h"
#include "quorum/base/marks.h"
#include "quorum/log/compressed_payload.h"

namespace hexad::quorum {
namespace {

// The highest LSN that so many of the SCLs have reached.
Lsn ReachedBy(size_t members, const std::vector<Lsn>& scls) {
  Lsn reached = Lsn::None();
  for (const Lsn scl : scls) {
    const auto have = std::ranges::count_if(scls, [scl](Lsn one) { return one >= scl; });
    if (std::cmp_greater_equal(have, members)) reached = std::max(reached, scl);
  }
  return reached;
}

// Rounded down, so that the heartbeats of all PGs share one frame per stream and one wake-up.
Instant NextHeartbeat(Instant now, Duration interval) {
  const int64_t grain = std::min(interval, Duration::Seconds(1)).nanos();
  return Instant((now + interval).nanos() / grain * grain);
}

}  // namespace

PgLane::PgLane(const WriterOptions& options, LaneStart start)
    : options_(options),
      start_(std::move(start)),
      open_(start_.envelope.timeline, start_.envelope.pg, start_.envelope.epoch),
      queue_(start_.path.fork_tail()),
      pacer_(options.longest_wait),
      pipeline_(options.pipeline_above),
      pgcl_(start_.membership.Quorums().write, static_cast<int>(start_.membership.members.size()),
            start_.path.fork_tail()),
      members_(start_.membership, /*exist=*/!start_.create),
      last_lsn_(start_.path.fork_tail()),
      told_(start_.path.fork_tail()) {
  INVARIANT(start_.path.Check().ok());
  INVARIANT(start_.path.path.epoch() == start_.envelope.epoch);
  INVARIANT(start_.membership.pg == start_.envelope.pg);
  in_use_ = !start_.create;
}

void PgLane::Add(RecordView record, LaneTurn& turn) {
  INVARIANT(record.lsn > last_lsn_);
  PayloadBuffer compressed;
  if (options_.packs_log) record = Compress(record, compressed);
  if (!open_.empty() && !open_.Fits(record.payload.size())) Seal(turn);
  record.pg_prev = last_lsn_;
  open_.Add(record);
  last_lsn_ = record.lsn;
  const bool full = open_.size() >= options_.boxcar_target_bytes;
  if (full || BUGGIFY(boxcar_sealed_early)) Seal(turn);
}

void PgLane::MtrAdded(size_t clients, Instant now) {
  pipeline_.MtrArrived(clients, now);
  if (open_.empty()) {
    queue_.MtrEnded(clients);
  } else {
    open_mtrs_ += clients;
  }
}

// Encoded once: the queue and all sends share the boxcar's bytes.
void PgLane::Seal(LaneTurn& turn) {
  if (!queue_.in_flight()) resend_at_ = Instant::Never();
  queue_.Push(open_.Seal(turn.vdl, turn.pgmrpl), std::exchange(open_mtrs_, 0), turn.now);
  if (options_.packs_log) queue_.ShortenLast();
  pacer_.Left();
  seal_at_ = Instant::Never();
  told_ = turn.vdl;
  announce_at_ = Instant::Never();
  for (MemberStream& member : members_) Pump(member, turn);
}

void PgLane::Pump(MemberStream& member, LaneTurn& turn) {
  while (member.may_send() && member.next < queue_.end()) {
    if (member.Unacked(queue_) > member.Window(options_.member_queue_limit_bytes)) {
      SOMETIMES(writer_leaves_a_segment_to_gossip);
      member.lagging = true;
    } else {
      SendNext(member, turn);
    }
  }
}

void PgLane::SendNext(MemberStream& member, LaneTurn& turn) {
  INVARIANT(member.begun() && member.trusted() && !member.fenced());
  const BytesRef& boxcar = queue_[member.next].sent;
  turn.out.emplace_back(Send{member.node, Append{start_.envelope, turn.vdl, turn.pgmrpl, boxcar}});
  ++member.next;
  resend_at_ = std::min(resend_at_, turn.now + options_.resend_after);
}

// To every segment that listens, those that lag or have no space too: it asks for no space, and its
// answer tells how far gossip has brought them.
void PgLane::SendEmptyAppends(LaneTurn& turn) {
  for (const MemberStream& member : members_) {
    if (!member.begun()) continue;
    turn.out.emplace_back(
        Send{member.node, Append{start_.envelope, turn.vdl, turn.pgmrpl, BytesRef()}});
  }
  told_ = turn.vdl;
  announce_at_ = Instant::Never();
}

// A boxcar is kept while it lacks its write quorum; after that while a connected segment lacks it,
// as far as the memory for that goes. A segment that is down gets it from its peers when it is
// back.
void PgLane::Trim() {
  const BoxcarQueue::Seq front = queue_.front();
  while (queue_.front() < queue_.quorum()) {
    const bool over =
        queue_.covered_bytes() > options_.retain_bytes || BUGGIFY(writer_forgets_early);
    if (!over && members_.SomebodyLacks(queue_[queue_.front()].last_lsn())) break;
    if (over) SOMETIMES(writer_forgets_what_a_segment_lacks);
    queue_.PopFront();
  }
  if (queue_.front() == front) return;
  for (MemberStream& member : members_) member.Clip(queue_);
}

void PgLane::QuorumReached(Instant now) {
  queue_.PgclMoved(pgcl());
  BoxcarQueue::Seq seq = queue_.quorum();
  if (options_.pace_at_ack > 0) {
    seq = std::max(seq, queue_.FirstAbove(ReachedBy(options_.pace_at_ack, pgcl_.scls())));
  }
  if (seq <= awaited_) return;
  const BoxcarQueue::Seq before = std::exchange(awaited_, seq);
  const Instant sealed_at = queue_[awaited_ - 1].sealed_at;
  pipeline_.RoundEnded(now - sealed_at, members_.NetworkToQuorum(options_.pace_at_ack), now);
  if (awaited_ < queue_.end()) return;
  size_t arrived = 0;
  for (BoxcarQueue::Seq at = before; at < awaited_; ++at) arrived += queue_[at].mtrs;
  if (pipeline_.overlaps()) arrived = 0;  // nobody is about to return
  pacer_.QuorumReached(arrived, open_mtrs_, sealed_at, now);
}

void PgLane::SealIfDue(LaneTurn& turn) {
  const size_t in_flight = queue_.end() - awaited_;
  if (in_flight > 0) {
    seal_at_ = open_.empty() ? Instant::Never()
                             : pipeline_.NextSlot(in_flight, queue_[queue_.end() - 1].sealed_at,
                                                  turn.line.ends());
    if (turn.now < seal_at_) return;
    SOMETIMES(boxcars_overlap);
    return Seal(turn);
  }
  const bool may_leave = pacer_.MayLeave(open_mtrs_, turn.line, turn.now);
  seal_at_ = pacer_.deadline();
  if (may_leave && !open_.empty()) Seal(turn);
}

void PgLane::Settle(LaneTurn& turn) {
  SealIfDue(turn);
  for (MemberStream& member : members_) {
    if (member.next < queue_.end()) Pump(member, turn);
  }
  Trim();
  if (!members_.TakeChanged()) return;
  retry_at_ = members_.RetryAt();
  members_.PlanPolls(turn.now + options_.resend_after);
  if (!in_use_) return;
  auto changed = members_.TellWriteQuorum(start_.envelope.pg);
  if (changed.has_value()) turn.out.emplace_back(*std::move(changed));
}

void PgLane::PlanAnnouncement(Instant now) {
  if (WantsVdl()) announce_at_ = now + options_.announce_after;
}

void PgLane::Tick(LaneTurn& turn) {
  if (retry_at_ <= turn.now) {
    for (MemberStream& member : members_) {
      if (member.retry_at <= turn.now) Retry(member, turn);
    }
    retry_at_ = members_.RetryAt();
  }
  if (members_.poll_at() <= turn.now) {
    members_.PollStrangers(start_.envelope, turn.now + options_.resend_after, turn.out);
  }
  if (queue_.in_flight() && resend_at_ <= turn.now) {
    for (MemberStream& member : members_) {
      if (member.ResendAt(queue_, options_.resend_after) > turn.now) continue;
      if (member.MayHaveDropped()) {
        SOMETIMES(writer_resends);
        member.Rewind(turn.now);
        Pump(member, turn);
        continue;
      }
      // The probe asks for the SCL, which may have moved through gossip or an earlier stream.
      SOMETIMES(writer_probes_a_late_segment);
      if (member.probes++ == 0) member.responded = false;
      member.quiet_since = turn.now;
      turn.out.emplace_back(
          Send{member.node, Append{start_.envelope, turn.vdl, turn.pgmrpl, BytesRef()}});
    }
    resend_at_ = Instant::Never();
    for (const MemberStream& member : members_) {
      resend_at_ = std::min(resend_at_, member.ResendAt(queue_, options_.resend_after));
    }
  }
  SealIfDue(turn);
  const bool heartbeat = heartbeat_at_ <= turn.now;
  if (heartbeat || announce_at_ <= turn.now) SendEmptyAppends(turn);
  if (heartbeat) {
    const bool heard = std::any_of(members_.begin(), members_.end(),
                                   [](const MemberStream& member) { return member.begun(); });
    heartbeat_at_ = heard ? NextHeartbeat(turn.now, options_.heartbeat) : Instant::Never();
  }
  INVARIANT(NextDeadline() > turn.now);
}

Instant PgLane::NextDeadline() const {
  const Instant resend = queue_.in_flight() ? resend_at_ : Instant::Never();
  return std::min({retry_at_, resend, announce_at_, heartbeat_at_, seal_at_, members_.poll_at()});
}

// The end of a boxcar may lie above both the read point and PGCL, and no segment need ever come
// there: a read that asked for it could wait for ever. But for a read point at or below the VDL the
// PG's last record there has its write quorum, so it lies at or below PGCL, and PGCL is an answer
// that a write quorum has reached already.
Lsn PgLane::CompleteTo(Lsn read_point, Lsn vdl) const {
  if (read_point >= last_lsn_) return last_lsn_;
  if (!open_.empty() && read_point >= open_.first_lsn()) return read_point;
  const Lsn end = queue_.EndAt(read_point);
  return read_point <= vdl ? std::min(end, pgcl()) : end;
}

Lsn PgLane::FirstOutstanding() const {
  if (queue_.in_flight()) return std::max(queue_[queue_.quorum()].first_lsn(), pgcl().Next());
  return open_.empty() ? Lsn::Max() : open_.first_lsn();
}

PgDescription PgLane::Describe() const {
  return {start_.envelope.pg, start_.membership.epoch, pgcl(), last_lsn_,
          members_.Describe(last_lsn_)};
}

void PgLane::CheckInvariants() const {
  queue_.CheckInvariants(pgcl());
  INVARIANT(options_.pace_at_ack > 0 ? awaited_ >= queue_.quorum() : awaited_ == queue_.quorum());
  INVARIANT(last_lsn_ == (open_.empty() ? queue_.last_lsn() : open_.last_lsn()));
  // Records wait in the open boxcar only behind something that will come back with a quorum, or
  // for a while.
  INVARIANT(open_.empty() || queue_.last_lsn() < open_.first_lsn());
  INVARIANT(open_.empty() || queue_.in_flight() || seal_at_ != Instant::Never());
  INVARIANT(pgcl() <= queue_.last_lsn());
  for (size_t i = 0; i < members_.size(); ++i) {
    const MemberStream& member = members_[i];
    INVARIANT(queue_.front() <= member.acked && member.acked <= member.next);
    INVARIANT(member.next <= queue_.end());
    INVARIANT(!member.begun() || member.acked_bytes <= queue_.BytesBefore(member.acked));
    INVARIANT(member.scl <= queue_.last_lsn());
    INVARIANT(member.acked == queue_.end() || queue_[member.acked].last_lsn() > member.scl ||
              !member.begun());
    // Nothing waits to be sent to a segment that could take it.
    INVARIANT(!member.may_send() || member.next == queue_.end());
    INVARIANT(
        member.state == MemberStream::State::kIdle ||
        (member.up && member.counts && !member.distrusted && !member.stranger && !member.fenced()));
    INVARIANT(!member.lost_log || !member.begun());
    const Lsn counted = pgcl_.scls()[i];
    INVARIANT(member.trusted() ? counted <= member.scl : counted.IsNone());
    INVARIANT(retry_at_ <= member.retry_at);
    INVARIANT(!queue_.in_flight() || resend_at_ <= member.ResendAt(queue_, options_.resend_after));
  }
}

}  // namespace hexad::quorum
