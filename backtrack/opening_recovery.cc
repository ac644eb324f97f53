// Opening: inventories, begin; and who is asked what next.
#include <algorithm>

#include "absl/strings/str_cat.h"
#include "backtrack/opening_evidence.h"
#include "backtrack/opening_run.h"
#include "quorum/base/check.h"
#include "quorum/sets/placed_pg_id.h"

namespace hexad::backtrack {

using quorum::Envelope;
using quorum::MemberSet;
using quorum::PgPath;

namespace {

const char* NameOf(OpeningPhase phase) {
  static constexpr const char* kNames[] = {
      "not started", "polling",          "polling again", "confirming",
      "sealing",     "taking inventory", "refilling",     "looking for the commit",
      "beginning",   "backing off",      "done"};
  return kNames[static_cast<int>(phase)];
}

// Nothing is folded while a member is replaced: the joining disk copies along the path as it is.
template <class Pg>
Foldable FoldableIn(const AskedSegments<Pg>& pgs, const PgPath& head) {
  if (std::ranges::any_of(pgs, [](const Pg& pg) { return !pg.membership.replacing.empty(); })) {
    return {EpochId::Root(), Lsn::None()};
  }
  return WhatMayFold(head, pgs.ByMember([](const OpeningMember& m) {
    return m.promised.has_value() ? &*m.promised : nullptr;
  }));
}

template <class Pg>
OpeningCount CountOf(const AskedSegments<Pg>& pgs, const Pg& pg) {
  OpeningCount count{pg.membership.pg,
                     pgs.Those(pg, [](const OpeningMember& m) { return m.promised.has_value(); }),
                     pgs.Those(pg, [](const OpeningMember& m) { return m.inventory.has_value(); }),
                     {},
                     pg.membership};
  for (const OpeningMember& m : pg.members) {
    count.scl.push_back(m.inventory.has_value() ? std::optional(m.scl) : std::nullopt);
  }
  return count;
}

PgRefills::Held HeldBy(const AskedSegments<OpeningPg>& pgs, const OpeningPg& pg,
                       const NewEpoch& next) {
  PgRefills::Held held;
  held.membership = &pg.membership;
  held.listed = pgs.Those(pg, HasInventory);
  for (const OpeningMember& member : pg.members) held.scl.push_back(member.scl);
  held.tail = next.recovered().pgs[pgs.IndexOf(pg)].tail;
  return held;
}

// Whether a read quorum needs members that were away when the volume grew by this PG. Repeating the
// writer's request is as safe as its late arrival: they have acknowledged nothing.
bool MustRepeatGrowth(const AskedSegments<OpeningPg>& pgs, const OpeningPg& pg,
                      TimelineId timeline) {
  const auto index = static_cast<uint32_t>(pgs.IndexOf(pg));
  const quorum::Membership& members = pg.membership;
  return index > 0 && members.epoch == MembershipEpoch(1) &&
         quorum::IsOwnPg(members.pg, timeline, index) &&
         !pgs.Those(pg, [](const OpeningMember& m) { return m.promised.has_value(); }).empty() &&
         !members.Quorums().CanRead(
             pgs.Those(pg, [](const OpeningMember& m) { return !m.unknown; }));
}

}  // namespace

// --- answers -------------------------------------------------------------------------------------

void OpeningRun::OnAnswer(Pg& pg, int member, const quorum::InventoryTaken& taken) {
  if (taken.from.epoch != epoch_ || phase_ < Phase::kInventory) return;
  // Late, about the head, when a branch is asked about.
  if (taken.history != next_->parent(pgs_.IndexOf(pg)).path.epoch()) return;
  Member& m = pg.members[member];
  m.waiting = false;
  m.inventory = taken.inventory;
  m.scl = taken.inventory.scl;
  if (!next_->is_recovered()) return;
  const NodeId& node = pg.membership.members[member].node;
  if (absl::Status heard = next_->CheckHeard(m.inventory->vdl_heard, node); !heard.ok()) {
    if (!provisional_) return Fail(std::move(heard));
    pgs_.WaitLongerForWriteQuorums();
    StartOverNow();
  }
}

void OpeningRun::OnAnswer(Pg& pg, int member, const quorum::LogPart& part) {
  if (part.from.epoch != epoch_ || phase_ != Phase::kRefilling) return;
  const auto target = pg.refills.Fetched(member, now_);
  if (!target.has_value()) return;
  const quorum::PgPath history = HistoryFor(pg, pg.members[*target]);
  out_->push_back(quorum::Send{pg.membership.members[*target].node,
                               quorum::Refill{EnvelopeFor(pg), history, part.boxcars}});
}

void OpeningRun::OnAnswer(Pg& pg, int member, const quorum::Refilled& refilled) {
  if (refilled.from.epoch != epoch_ || !next_.has_value()) return;
  if (refilled.history != next_->parent(pgs_.IndexOf(pg)).path.epoch()) return;
  Member& m = pg.members[member];
  const bool moved = refilled.scl > m.scl;
  m.scl = std::max(m.scl, refilled.scl);
  pg.refills.Stored(member, moved, now_);
  if (moved && phase_ == Phase::kRefilling) timeout_.Extend(now_);
}

void OpeningRun::OnAnswer(Pg& pg, int member, const quorum::Created& created) {
  if (created.from.epoch != epoch_) return;
  pg.members[member].waiting = false;
  pg.members[member].created = true;
}

void OpeningRun::OnAnswer(Pg& pg, int member, const quorum::Begun& begun) {
  if (begun.from.epoch != epoch_ || phase_ != Phase::kBeginning) return;
  pg.members[member].waiting = false;
  pg.members[member].begun_scl = begun.scl;
}

// --- moving on -----------------------------------------------------------------------------------

void OpeningRun::AfterInventories() {
  if (!pgs_.ReadQuorums([](const Member& m) { return m.inventory.has_value(); }, now_)) return;
  if (next_->branch_left_by().has_value()) return Enter(Phase::kRefilling);
  provisional_ = provisional_ || !pgs_.WriteQuorums(HasInventory);
  auto recovered = RecoverFromInventories(pgs_, distrusted_);
  if (!recovered.ok()) return Fail(recovered.status());
  const Foldable foldable = FoldableIn(pgs_, next_->head(0));
  absl::Status planned = next_->Fork(*std::move(recovered), foldable);
  for (Pg& pg : pgs_) {
    pg.refills = PgRefills(pg.members.size(), options_.retry_after);
    for (size_t i = 0; i < pg.members.size() && planned.ok(); ++i) {
      if (!pg.members[i].inventory.has_value()) continue;
      planned =
          next_->CheckHeard(pg.members[i].inventory->vdl_heard, pg.membership.members[i].node);
    }
  }
  if (!planned.ok()) return Fail(std::move(planned));
  Enter(Phase::kRefilling);
}

// Everything at or below VDL' goes to a write quorum before anything is served or begun: otherwise
// a second crash could recover a lower VDL than one that readers have seen.
void OpeningRun::AfterRefills() {
  if (provisional_ && pgs_.WriteQuorums(HasInventory)) {
    if (!ResponsesConfirm(pgs_, distrusted_, manifest_, *next_)) {
      pgs_.WaitLongerForWriteQuorums();
      return StartOverNow();
    }
    provisional_ = false;
  }
  bool ready = true;
  for (Pg& pg : pgs_) {
    const PgRefills::Held held = HeldBy(pgs_, pg, *next_);
    const MemberSet complete = held.Complete();
    if (pg.membership.Quorums().CanWrite(complete)) {
      pg.refills.HasQuorum();
      continue;
    }
    ready = false;
    for (const auto& [source, target] : pg.refills.Plan(held, now_)) {
      const quorum::PgPath history = HistoryFor(pg, pg.members[source]);
      out_->push_back(
          quorum::Send{pg.membership.members[source].node,
                       quorum::FetchLog{EnvelopeFor(pg), history, held.scl[target], held.tail}});
    }
    if (!pg.refills.CanDoWithoutSources(held, now_)) continue;
    const MemberSet faulty = pg.refills.Faulty(complete);
    for (size_t i = 0; i < pg.members.size(); ++i) {
      if (faulty.Has(static_cast<int>(i))) distrusted_.insert(pg.membership.members[i].node);
    }
    return StartOver();  // it recovers again, from the others alone
  }
  if (!ready) lease_.Suspend();
  if (ready && !lease_.Advance(pgs_.Those(pgs_[0], HasInventory), now_, *out_)) {
    timeout_.Restart(now_);  // waiting for a lease is no reason to open read-only
    return;
  }
  if (!ready) return OfferReadOnly();
  if (options_.backtrack.has_value()) return LookForTarget();
  Enter(Phase::kBeginning);
}

void OpeningRun::OfferReadOnly() {
  if (offered_read_only_ || now_ < timeout_.deadline()) return;
  // What the volume would be read at is not known to whoever asked to go back: he may open it as it
  // is. (If some segments have begun the new epoch, the next opening decides: docs/internals/forks.md.)
  if (options_.backtrack.has_value()) return Fail(timeout_.BacktrackError(manifest_.name));
  offered_read_only_ = true;
  OpenedReadOnly offer = next_->Sealed();
  offer.manifest = manifest_;
  for (const Pg& pg : pgs_) {
    std::vector<std::optional<Lsn>> scls;
    for (const Member& member : pg.members) {
      scls.push_back(member.inventory.has_value() ? std::optional(member.scl) : std::nullopt);
    }
    offer.scls.push_back(std::move(scls));
  }
  out_->push_back(std::move(offer));
}

void OpeningRun::AfterBegins() {
  if (!pgs_.WriteQuorums([](const Member& m) { return m.begun_scl.has_value(); })) {
    return OfferReadOnly();
  }
  Opened opened;
  opened.forked_at = search_.fork();
  opened.first_left = search_.after();
  opened.start = {epoch_, next_->path(0).path.fork_lsn(), next_->first_lsn(), manifest_, {}};
  for (const Pg& pg : pgs_) {
    opened.start.pg_paths.push_back(next_->path(pgs_.IndexOf(pg)));
    std::vector<std::optional<Lsn>> scls;
    for (const Member& member : pg.members) scls.push_back(member.begun_scl);
    opened.scls.push_back(std::move(scls));
  }
  out_->push_back(std::move(opened));
  Enter(Phase::kDone);
}

// --- asking --------------------------------------------------------------------------------------

bool OpeningMember::HasAnswered(OpeningPhase phase) const {
  switch (phase) {
    case OpeningPhase::kPolling:
    case OpeningPhase::kPollingAgain:
      return polled.has_value();
    case OpeningPhase::kSealing:
      return promised.has_value();
    case OpeningPhase::kInventory:
    case OpeningPhase::kRefilling:
      return inventory.has_value();
    case OpeningPhase::kLocating:
      return found.has_value();
    case OpeningPhase::kBeginning:
      return begun_scl.has_value();
    case OpeningPhase::kIdle:
    case OpeningPhase::kConfirming:
    case OpeningPhase::kBackingOff:
    case OpeningPhase::kDone:
      return true;
  }
  return true;
}

std::optional<quorum::SegmentRequest> OpeningRun::NextFor(const Pg& pg,
                                                          const Member& member) const {
  const Envelope to = EnvelopeFor(pg);
  const size_t index = pgs_.IndexOf(pg);
  if (phase_ == Phase::kPolling || phase_ == Phase::kPollingAgain) {
    quorum::Poll poll{to, poll_round_, options_.mode != OpenMode::kSnapshot};
    poll.list_above_vdl = phase_ == Phase::kPolling && ConfirmsNewest(options_);
    return poll;
  }
  if (member.unknown && !member.created) {
    const quorum::CreateSegment create{to, pg.membership, manifest_.page_size,
                                       manifest_.FirstPageOf(index), manifest_.pages_per_pg};
    if (next_.has_value() && next_->is_recovered()) {
      return quorum::CreationOf(create, next_->parent(index), index);
    }
    if (MustRepeatGrowth(pgs_, pg, manifest_.timeline)) return create;
  }
  if (!member.promised.has_value() && phase_ != Phase::kBeginning) return quorum::Seal{to};
  if (phase_ == Phase::kLocating && member.inventory.has_value()) {
    return quorum::FindCommit{to, HistoryFor(pg, member), next_->recovered().vdl,
                              search_.question()};
  }
  if (phase_ == Phase::kInventory || phase_ == Phase::kRefilling || phase_ == Phase::kLocating) {
    quorum::TakeInventory take{to, PgPath(), next_->branch_left_by()};
    if (!member.told_parent) take.parent = next_->head(index);
    return take;
  }
  if (phase_ == Phase::kBeginning) {
    quorum::Begin begin{to, next_->path(index), std::nullopt};
    if (index == 0) begin.manifest = manifest_;
    return begin;
  }
  return std::nullopt;
}

// A branch is a history that no member told by itself.
PgPath OpeningRun::HistoryFor(const Pg& pg, const Member& member) const {
  const bool is_told = member.told_parent && !next_->branch_left_by().has_value();
  return is_told ? PgPath() : next_->parent(pgs_.IndexOf(pg));
}

Envelope OpeningRun::EnvelopeFor(const Pg& pg) const {
  return {manifest_.timeline, pg.membership.pg, epoch_, pg.membership.epoch};
}

Instant OpeningRun::NextDeadline() const {
  if (phase_ == Phase::kIdle || phase_ == Phase::kDone) return Instant::Never();
  if (phase_ == Phase::kBackingOff || phase_ == Phase::kConfirming) return resume_at_;
  Instant next = pgs_.NextDeadline();
  const bool offers = phase_ == Phase::kRefilling || phase_ == Phase::kBeginning;
  if (offers && !offered_read_only_) next = std::min(next, timeout_.deadline());
  if (phase_ != Phase::kRefilling) return next;
  for (const Pg& pg : pgs_) next = std::min(next, pg.refills.NextDeadline(now_));
  return std::min(next, lease_.NextDeadline());
}

void OpeningRun::CheckInvariants() const {
  INVARIANT(out_ == nullptr);
  for (const Pg& pg : pgs_) {
    INVARIANT(pg.members.size() == pg.membership.members.size());
    for (const Member& member : pg.members) {
      if (member.promised.has_value()) INVARIANT(member.promised->from.epoch == epoch_);
    }
    if (phase_ == Phase::kBeginning) {
      INVARIANT(next_->path(pgs_.IndexOf(pg)).path.fork_lsn() ==
                (search_.fork().has_value() ? search_.fork()->lsn : next_->recovered().vdl));
    }
  }
}

std::vector<OpeningCount> OpeningRun::Count() const {
  std::vector<OpeningCount> counts;
  for (const Pg& pg : pgs_) counts.push_back(CountOf(pgs_, pg));
  return counts;
}

std::string OpeningRun::Describe() const {
  std::string text = absl::StrCat(NameOf(phase_), " epoch ", epoch_.number);
  if (phase_ == Phase::kRefilling && lease_.polling()) text += ", waiting for the previous lease";
  const bool writing = phase_ == Phase::kRefilling || phase_ == Phase::kBeginning;
  const auto answered = [this](const Member& member) { return member.HasAnswered(phase_); };
  return text + pgs_.Describe(writing, answered, [](const Pg&) { return true; });
}

}  // namespace hexad::backtrack
