#include "compute/core/page_read.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "compute/core/user_error.h"
#include "quorum/base/check.h"
#include "quorum/base/marks.h"
#include "quorum/whole_page.h"

namespace hexad::compute {

using quorum::RefusalReason;
using quorum::Refused;

void PageReadCore::Step(const PageReadInput& in, Instant now, Effects& out) {
  if (ended_) return;
  std::visit([&](const auto& input) { On(input, now, out); }, in);
}

void PageReadCore::Await(Instant now) {
  const PageSources::Pg* pg = sources_.Find(question_.to.pg);
  if (std::exchange(awaited_, true) || pg == nullptr) return;
  for (Asked& asked : asked_) {
    asked.late_at = std::min(asked.late_at, now + Patience(*pg, asked.member));
  }
}

void PageReadCore::JoinScatteredRun() {
  const PageSources::Pg* pg = sources_.Find(question_.to.pg);
  if (pg == nullptr || asked_.size() != 1) return;
  Asked& asked = asked_.front();
  Prefer(asked.member);
  if (!pg->selector.HasFailed(asked.member))
    asked.late_at = std::max(asked.late_at, asked.at + kScatteredRunTakes);
}

Duration PageReadCore::Patience(const PageSources::Pg& pg, int member) const {
  const Duration own = pg.selector.HedgeAfter(member);
  if (pg.selector.HasFailed(member)) return own;
  const Duration usual = std::max(own, sources_.hedge_delay().value());
  return usual + (member == preferred_ ? kRunTakes : Duration());
}

Instant PageReadCore::NextDeadline() const {
  if (ended_) return Instant::Never();
  Instant next = next_round_;
  for (const Asked& asked : asked_) next = std::min(next, asked.late_at);
  return next;
}

void PageReadCore::On(const PageReadTick&, Instant now, Effects& out) {
  if (next_round_ <= now) {
    const PageSources::Pg* pg = sources_.Find(question_.to.pg);
    if (sources_.is_snapshot() && pg != nullptr && pg->membership.Quorums().CanRead(stale_)) {
      return EndFenced(out);  // only after the pause, because the poll may find the same epoch
    }
    next_round_ = Instant::Never();
    tried_ = expired_ = unknown_ = quorum::MemberSet();
    damaged_ = out_of_range_ = 0;
    return AskMore(/*hedges=*/false, now, out);
  }
  bool late = false;
  for (Asked& asked : asked_) {
    if (asked.late_at > now) continue;
    asked.late_at = Instant::Never();
    late = true;
  }
  if (late) AskMore(/*hedges=*/true, now, out);
}

// One more segment, or, under suspicion, every one that was not asked in this round.
void PageReadCore::AskMore(bool hedges, Instant now, Effects& out) {
  PageSources::Pg* pg = sources_.Find(question_.to.pg);
  if (pg == nullptr) return End(absl::UnavailableError("the volume's geometry changed"), out);
  while (const auto member = Choose(*pg, now)) {
    tried_.Add(*member);
    const Duration patience =
        awaited_ ? Patience(*pg, *member) : quorum::SegmentSelector::kMaxHedge;
    asked_.push_back({*member, now, now + patience});
    const NodeId& node = pg->membership.members[static_cast<size_t>(*member)].node;
    out.emplace_back(AskSegment{*member, node, hedges});
    if (stale_.empty()) break;
  }
  if (asked_.empty()) EndRound(*pg, now, out);
}

std::optional<int> PageReadCore::Choose(PageSources::Pg& pg, Instant now) const {
  if (preferred_ && tried_.empty() && pg.selector.CanAnswer(*preferred_, question_.complete_to))
    return preferred_;
  if (stale_.empty()) {
    const std::optional<int> complete = tried_.empty()
                                            ? pg.Pick(question_.complete_to, now)
                                            : pg.selector.Pick(question_.complete_to, tried_);
    if (complete.has_value() || !sources_.is_snapshot()) return complete;
    // A snapshot's SCLs are as old as its last poll. A member that still lags refuses.
    return pg.selector.Pick(Lsn::None(), tried_);
  }
  for (int i = 0; i < static_cast<int>(pg.membership.members.size()); ++i) {
    if (!tried_.Has(i) && pg.askable.Has(i)) return i;
  }
  return std::nullopt;
}

// Nobody is left to be asked.
void PageReadCore::EndRound(const PageSources::Pg& pg, Instant now, Effects& out) {
  const std::string what =
      absl::StrCat("page ", question_.page.value(), " at ", question_.read_point.value(),
                   " from PG ", absl::Hex(question_.to.pg.value()));
  const quorum::QuorumSet quorums = pg.membership.Quorums();
  const int members = quorums.read.members().size();
  // One that is down or behind may have a copy that is sound.
  if (damaged_ > 0 && damaged_ + expired_.size() == members) {
    return End(absl::DataLossError(
                   absl::StrCat(what, ": damaged at every segment that has it: ", trouble_)),
               out);
  }
  const bool is_late = now + kRetryPause >= began_ + kReadDeadline;
  // A live timeline is on a write quorum, and two of those overlap. Disks may have been wiped since.
  if (unknown_.size() == members || (is_late && quorums.CanWrite(unknown_))) {
    return End(absl::NotFoundError(absl::StrCat("the volume was dropped: ", what, ": ", trouble_)),
               out);
  }
  const bool has_expired = !quorums.CanWrite(quorums.read.members() - expired_);
  if (out_of_range_ == members || (is_late && has_expired)) {
    return End(absl::OutOfRangeError(absl::StrCat(what, ": out of range at ", out_of_range_, " of ",
                                                  members, " segments; ", trouble_)),
               out);
  }
  if (is_late) {
    return End(absl::UnavailableError(absl::StrCat(
                   what, ": no segment that is whole up to ", question_.complete_to.value(),
                   " answers: ", trouble_.empty() ? pg.selector.Describe() : trouble_)),
               out);
  }
  SOMETIMES(page_asked_for_in_vain);
  preferred_.reset();
  is_timed_ = false;
  next_round_ = now + kRetryPause;
}

void PageReadCore::On(const SegmentAnswered& answered, Instant now, Effects& out) {
  const auto asked = std::ranges::find(asked_, answered.member, &Asked::member);
  INVARIANT(asked != asked_.end());
  const Duration latency = now - asked->at;
  asked_.erase(asked);
  PageSources::Pg* pg = sources_.Find(question_.to.pg);
  if (pg == nullptr) return End(absl::UnavailableError("the volume's geometry changed"), out);
  const quorum::PageRead* page = answered.page();
  absl::StatusOr<quorum::PageRead> whole;
  if (page != nullptr) {
    whole = question_.digest_only ? quorum::CheckDigest(*page)
                                  : quorum::WholePage(*page, question_.page, sources_.page_size());
  }
  if (whole.ok()) {
    sources_.Served(*pg, answered.member, is_timed_ ? std::optional(latency) : std::nullopt, now);
    if (is_timed_ && stale_.empty()) sources_.hedge_delay().Observe(now - began_, now);
    sources_.HeardScl(*pg, answered.member, whole->scl);
    // The answers of overtaken segments will find no read: unmeasured, they would stay the first choice.
    for (const Asked& other : asked_) {
      if (now - other.at > latency) PageSources::Failed(*pg, other.member, now);
    }
    agree_.Add(answered.member);
    page_ = *std::move(whole);
    from_ = pg->membership.members[static_cast<size_t>(answered.member)].node;
    is_from_home_ = pg->home.IsFirstChoice(answered.member);
  } else {
    PageSources::Failed(*pg, answered.member, now);
    Note(*pg, page == nullptr ? answered : SegmentAnswered{answered.member, whole.status()}, out);
  }
  if (!Decide(*pg, out)) AskMore(/*hedges=*/false, now, out);
}

// Why this segment did not give the page.
void PageReadCore::Note(PageSources::Pg& pg, const SegmentAnswered& answered, Effects& out) {
  const NodeId& node = pg.membership.members[static_cast<size_t>(answered.member)].node;
  const auto* refused = answered.answer.ok() ? std::get_if<Refused>(&*answered.answer) : nullptr;
  const std::string why =
      refused != nullptr ? refused->message : std::string(answered.answer.status().message());
  trouble_ = absl::StrCat(node.value(), ": ", why);
  if (refused == nullptr) return;
  // Without `has_expired`, the member may lag or follow a backtrack that died. So it counts only if
  // it was complete. An SCL of Max() is only assumed.
  const Lsn scl = pg.selector.scl(answered.member);
  if (refused->reason == RefusalReason::kOutOfRange &&
      (refused->has_expired || scl >= question_.complete_to)) {
    ++out_of_range_;
    if (refused->has_expired || scl != Lsn::Max()) expired_.Add(answered.member);
  }
  if (refused->reason == RefusalReason::kUnknownSegment) unknown_.Add(answered.member);
  damaged_ += refused->reason == RefusalReason::kDamaged ? 1 : 0;
  if (refused->reason == RefusalReason::kStaleEpoch) {
    stale_.Add(answered.member);
  } else if (!refused->membership || refused->membership->epoch == question_.to.membership_epoch) {
    return;
  }
  ReadRefused stale{node, *refused};
  stale.refused.from = question_.to;
  out.emplace_back(std::move(stale));
}

// True if the read has ended.
bool PageReadCore::Decide(const PageSources::Pg& pg, Effects& out) {
  if (stale_.empty() || (sources_.is_snapshot() && page_.has_value())) {
    if (page_.has_value()) End(*std::exchange(page_, std::nullopt), out);
    return ended_;
  }
  const quorum::QuorumSet quorums = pg.membership.Quorums();
  if (!quorums.CanRead(quorums.read.members() - stale_)) {
    SOMETIMES(fenced_by_a_page_read);
    EndFenced(out);
  } else if (page_.has_value() && quorums.CanRead(agree_)) {
    SOMETIMES(page_proven_under_suspicion);
    End(*std::exchange(page_, std::nullopt), out);
  }
  return ended_;
}

void PageReadCore::EndFenced(Effects& out) {
  End(MakeUserError(UserError::kFenced, absl::StrCat("segments refuse the epoch: ", trouble_)),
      out);
}

void PageReadCore::End(absl::StatusOr<quorum::PageRead> page, Effects& out) {
  INVARIANT(!ended_);
  ended_ = true;
  out.emplace_back(PageReadDone{std::move(page), from_, is_from_home_});
}

void PageReadCore::CheckInvariants() const {
  for (const Asked& asked : asked_) INVARIANT(tried_.Has(asked.member));
  INVARIANT((expired_ - tried_).empty() && expired_.size() <= out_of_range_);
  INVARIANT(ended_ || !asked_.empty() || next_round_ < Instant::Never());
}

}  // namespace hexad::compute
