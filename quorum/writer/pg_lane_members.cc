// The segments' side of a lane: connections, answers, and whom to believe. The log side is in
// pg_lane.cc.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "quorum/base/check.h"
#include "quorum/base/marks.h"
#include "quorum/told_membership.h"
#include "quorum/writer/pg_lane.h"

namespace hexad::quorum {
namespace {

using State = MemberStream::State;

// A request that a segment calls bad was damaged on its way, or the bug is ours. It is sent again
// at once; refusals within a resend's time are echoes of the same. A segment that still refuses
// after this many rounds, without acknowledging anything between them, is not worth more.
constexpr int kMaxBadRounds = 2;
// A joining disk is asked this often whether it is whole.
constexpr Duration kAskFillingAfter = Duration::Millis(100);

const char* NameOf(RefusalReason reason) {
  switch (reason) {
    case RefusalReason::kStaleEpoch:
      return "stale epoch";
    case RefusalReason::kStaleMembership:
      return "stale membership";
    case RefusalReason::kUnknownSegment:
      return "unknown segment";
    case RefusalReason::kAmnesiac:
      return "amnesiac";
    case RefusalReason::kNeedsBegin:
      return "needs begin";
    case RefusalReason::kNotPromised:
      return "not promised";
    case RefusalReason::kBadRequest:
      return "bad request";
    case RefusalReason::kDiskFull:
      return "disk full";
    case RefusalReason::kOutOfRange:
      return "out of range";
    case RefusalReason::kDamaged:
      return "damaged";
    case RefusalReason::kOverloaded:
      return "overloaded";
    case RefusalReason::kFilling:
      return "filling";
  }
  return "unknown reason";
}

}  // namespace

// Commits wait while segments refuse the old membership, so nothing here waits for a timer.
bool PgLane::Adopt(const Membership& membership, LaneTurn& turn) {
  INVARIANT(membership.pg == start_.membership.pg && membership.epoch > start_.membership.epoch);
  const std::vector<std::optional<int>> kept = members_.Adopt(start_.membership, membership);
  start_.membership = membership;
  start_.envelope.membership_epoch = membership.epoch;
  const int size = static_cast<int>(members_.size());
  const PgclTracker before =
      std::exchange(pgcl_, PgclTracker(membership.Quorums().write, size, pgcl()));
  for (int i = 0; i < size; ++i) {
    MemberStream& member = members_[i];
    if (kept[i].has_value()) pgcl_.Ack(i, before.scls()[*kept[i]]);
    member.Clip(queue_);
    member.behind = !member.begun();
    if (member.begun()) {
      turn.out.emplace_back(Send{member.node, Install{start_.envelope, membership}});
      if (member.Owes(manifest_wanted_)) SendBegin(member, turn);
      member.Resume(turn.now);
      Pump(member, turn);
    } else if (member.state != State::kIdle) {
      Ask(member, turn);
    }
  }
  members_.MarkChanged();
  announce_at_ = std::min(announce_at_, turn.now + options_.announce_after);  // it may be refused
  if (pgcl() == before.pgcl()) return false;
  QuorumReached(turn.now);
  return true;
}

void PgLane::NodeUp(int index, Incarnation incarnation, LaneTurn& turn) {
  MemberStream& member = members_[index];
  member.Stop();
  member.up = true;
  members_.MarkChanged();
  if (member.incarnation == Incarnation()) member.incarnation = incarnation;
  member.stranger = member.incarnation != incarnation;
  if (member.stranger) {
    SOMETIMES(writer_meets_another_disk);
    // Whatever the admitted disk had acknowledged is not on this one.
    member.trouble = absl::StrCat("disk ", absl::Hex(incarnation.value()),
                                  " answers, admitted was ", absl::Hex(member.incarnation.value()));
    pgcl_.Distrust(index);
    return;
  }
  if (member.distrusted || member.fenced()) return;
  member.trouble.clear();
  if (!member.counts) return;
  member.state = member.exists ? State::kBeginning : State::kCreating;
  Ask(member, turn);
}

void PgLane::Distrust(int index, std::string why) {
  MemberStream& member = members_[index];
  member.Stop();
  SOMETIMES(writer_distrusts_a_segment);
  member.distrusted = true;
  member.trouble = std::move(why);
  pgcl_.Distrust(index);
  members_.MarkChanged();
}

void PgLane::WriteManifest(const Manifest& manifest, LaneTurn& turn) {
  INVARIANT(start_.manifest.has_value());
  INVARIANT(manifest.geometry_epoch > start_.manifest->geometry_epoch);
  start_.manifest = manifest;
  manifest_wanted_ = manifest.geometry_epoch;
  for (MemberStream& member : members_) {
    if (member.begun() || member.state == State::kBeginning) SendBegin(member, turn);
  }
}

// ---- what is asked until it is answered

void PgLane::Ask(MemberStream& member, LaneTurn& turn) {
  INVARIANT(member.state == State::kCreating || member.state == State::kBeginning);
  if (member.state == State::kBeginning) return SendBegin(member, turn);
  InstallIfBehind(member, turn);
  const CreateSegment create{start_.envelope, start_.membership, start_.page_size,
                             start_.first_page, start_.page_count};
  turn.out.emplace_back(Send{member.node, CreationOf(create, start_.path, start_.index)});
  RetryAt(member, turn.now + options_.resend_after);
}

void PgLane::InstallIfBehind(const MemberStream& member, LaneTurn& turn) const {
  if (!member.behind) return;
  turn.out.emplace_back(Send{member.node, Install{start_.envelope, start_.membership}});
}

void PgLane::SendBegin(MemberStream& member, LaneTurn& turn) {
  InstallIfBehind(member, turn);
  turn.out.emplace_back(Send{member.node, Begin{start_.envelope, start_.path, start_.manifest}});
  RetryAt(member, turn.now + options_.resend_after);
}

void PgLane::RetryAt(MemberStream& member, Instant at) {
  member.retry_at = at;
  retry_at_ = std::min(retry_at_, at);
}

void PgLane::Retry(MemberStream& member, LaneTurn& turn) {
  member.retry_at = Instant::Never();
  if (member.state == State::kCreating || member.state == State::kBeginning) Ask(member, turn);
  if (member.Owes(manifest_wanted_)) SendBegin(member, turn);
  if (member.begun() && member.braked() && member.acked < queue_.end()) {
    // One boxcar, to learn whether there is room again.
    member.next = member.acked;
    SendNext(member, turn);
    RetryAt(member, turn.now + options_.resend_after);
  }
}

// ---- answers

bool PgLane::Answered(int index, const SegmentAnswer& answer, LaneTurn& turn) {
  MemberStream& member = members_[index];
  if (member.state == State::kIdle) return false;  // down, fenced, or not believed
  if (const auto* ack = std::get_if<Ack>(&answer)) return OnAck(index, *ack, turn);
  if (const auto* begun = std::get_if<Begun>(&answer)) return OnBegun(index, *begun, turn);
  if (const auto* refused = std::get_if<Refused>(&answer)) OnRefused(index, *refused, turn);
  if (std::holds_alternative<Created>(answer) && member.state == State::kCreating) {
    member.exists = true;
    member.state = State::kBeginning;
    Ask(member, turn);
  }
  return false;
}

bool PgLane::OnBegun(int index, const Begun& begun, LaneTurn& turn) {
  MemberStream& member = members_[index];
  if (member.state == State::kCreating) return false;  // it has forgotten since
  if (member.state == State::kBeginning) {
    // Same disk, same epoch, and less than it had fsynced: its disk has lost data, or lies. A writer
    // may live for months, so it asks until gossip or a rebuild has brought that back.
    if (begun.scl < member.scl) {
      member.lost_log = true;
      member.trouble =
          absl::StrCat("SCL went back from ", member.scl.value(), " to ", begun.scl.value());
      pgcl_.Distrust(index);
      RetryAt(member, turn.now + options_.resend_after);
      return false;
    }
    if (std::exchange(member.lost_log, false)) member.trouble.clear();
    member.Start(queue_, begun.scl, turn.now);
    member.behind = false;  // the Install is ahead of all that is sent from now on
    members_.MarkChanged();
    // Each member's first one comes soon. It tells that the epoch is in use (GossipFill::in_use), keeps
    // standbys off, and its ack brings the free space, for which a mount waits.
    heartbeat_at_ = std::min(heartbeat_at_, turn.now + options_.announce_after);
  }
  member.manifest_held = std::max(member.manifest_held, begun.geometry_epoch);
  member.retained_from = std::max(member.retained_from, begun.retained_from);
  if (member.Owes(manifest_wanted_) && member.retry_at == Instant::Never()) {
    RetryAt(member, turn.now + options_.resend_after);
  }
  return Hear(index, begun.scl, turn.now);
}

bool PgLane::OnAck(int index, const Ack& ack, LaneTurn& turn) {
  MemberStream& member = members_[index];
  if (!member.begun()) return false;
  member.responded = true;
  const BoxcarQueue::Seq before = member.acked;
  const bool moved = Hear(index, ack.scl, turn.now);
  if (member.acked == member.next) member.bad_rounds = 0;
  if (member.acked == before) return moved;

  // One sample per ack: of the newest boxcar that it covers.
  const BoxcarQueue::Entry& newest = queue_[member.acked - 1];
  const auto& scls = pgcl_.scls();
  const auto rank = std::count_if(scls.begin(), scls.end(),
                                  [&newest](Lsn scl) { return scl >= newest.last_lsn(); });
  member.last_ack = turn.now - newest.sealed_at;
  if (ack.write_time > Duration()) member.network.Add(member.last_ack - ack.write_time, turn.now);
  turn.out.emplace_back(AckTimed{static_cast<int>(rank), start_.membership.pg, member.node,
                                 newest.last_lsn(), member.last_ack});
  return moved;
}

// The segment has said, durably, that its chain is whole up to `scl`. True if PGCL moved.
bool PgLane::Hear(int index, Lsn scl, Instant now) {
  MemberStream& member = members_[index];
  if (scl > queue_.last_lsn()) {
    Distrust(index, absl::StrCat("acknowledged ", scl.value(), ", but the log was sent up to ",
                                 queue_.last_lsn().value()));
    return false;
  }
  if (scl > member.scl) {
    member.Advance(queue_, scl, now);
    // It had no deadline while it was braked or left to gossip.
    resend_at_ = std::min(resend_at_, now + options_.resend_after);
    if (member.braked()) members_.MarkChanged();
    member.brake = MemberStream::Brake::kNone;
  }
  const bool attached = member.scl >= queue_.attach_lsn();
  if (member.lagging && attached &&
      member.Unacked(queue_) <= options_.member_queue_limit_bytes / 2) {
    member.lagging = false;
  }
  const bool moved = pgcl_.Ack(index, scl);
  if (moved || options_.pace_at_ack > 0) QuorumReached(now);
  return moved;
}

void PgLane::OnRefused(int index, const Refused& refused, LaneTurn& turn) {
  MemberStream& member = members_[index];
  member.trouble = absl::StrCat(NameOf(refused.reason), ": ", refused.message);
  switch (refused.reason) {
    case RefusalReason::kStaleEpoch:  // a real one became Fence(); this one is from the past
      return;
    case RefusalReason::kUnknownSegment:
      if (member.state == State::kCreating) return;
      // Creating it anew is safe only where nothing was: this disk (the admitted one) has lost it.
      if (member.begun_once || !member.scl.IsNone()) {
        return Distrust(index, "lost a segment that it had begun");
      }
      members_.Restart(index, State::kCreating);
      return Ask(member, turn);
    case RefusalReason::kNeedsBegin:
      if (!member.begun()) return;  // a Begin is on its way
      members_.Restart(index, State::kBeginning);
      return Ask(member, turn);
    case RefusalReason::kDiskFull:
    case RefusalReason::kOverloaded:
      if (member.begun() && member.acked == queue_.end()) return;  // gossip was faster
      members_.MarkChanged();
      member.brake = refused.reason == RefusalReason::kDiskFull ? MemberStream::Brake::kDiskFull
                                                                : MemberStream::Brake::kOverloaded;
      member.next = member.acked;
      return RetryAt(member, turn.now + options_.resend_after);
    case RefusalReason::kFilling:
      if (member.begun()) members_.Restart(index, State::kBeginning);
      member.behind = false;
      return RetryAt(member, turn.now + std::min(kAskFillingAfter, options_.resend_after));
    case RefusalReason::kStaleMembership: {
      const Membership* told = ToldMembership(refused);
      if (told == nullptr || told->epoch >= members_.epoch())
        return Distrust(index, member.trouble);
      // It refuses all that was sent to it. Install follows the first refusal, and then the timer.
      if (std::exchange(member.behind, true)) return;
      members_.Restart(index, State::kBeginning);
      return Ask(member, turn);
    }
    case RefusalReason::kAmnesiac:
      // A new PG may be placed on a disk just before that joins the cluster. It has forgotten nothing.
      if (!member.begun_once) return RetryAt(member, turn.now + options_.resend_after);
      return Distrust(index, member.trouble);
    case RefusalReason::kNotPromised:
    case RefusalReason::kBadRequest:
    case RefusalReason::kOutOfRange:
    case RefusalReason::kDamaged:
      return OnBadRequest(index, turn);
  }
}

void PgLane::OnBadRequest(int index, LaneTurn& turn) {
  MemberStream& member = members_[index];
  member.refused = true;
  // Only gossip can move its SCL, so a resend would not help, and no progress is no sign of a fault.
  if (member.begun() && member.scl < queue_.attach_lsn()) return;
  if (member.bad_rounds > 0 && turn.now < member.bad_since + options_.resend_after) return;
  if (member.bad_rounds == kMaxBadRounds) return Distrust(index, member.trouble);
  ++member.bad_rounds;
  member.bad_since = turn.now;
  if (!member.begun()) return Ask(member, turn);
  if (member.Owes(manifest_wanted_)) SendBegin(member, turn);
  if (!member.braked()) member.Rewind(turn.now);
}

}  // namespace hexad::quorum
