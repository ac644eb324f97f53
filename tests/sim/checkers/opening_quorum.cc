#include "tests/sim/checkers/opening_quorum.h"

#include <bit>

#include "absl/strings/str_cat.h"

namespace hexad::sim {

void OpeningQuorumChecker::See(const Event& event) {
  if (const auto* asked = std::get_if<OpeningAsked>(&event)) OnAsked(*asked);
  if (const auto* heard = std::get_if<OpeningHeard>(&event)) OnHeard(*heard);
  if (const auto* begins = std::get_if<OpeningBegins>(&event)) OnBegins(*begins);
}

void OpeningQuorumChecker::OnAsked(const OpeningAsked& asked) {
  if (std::holds_alternative<quorum::Poll>(*asked.request)) return;  // of no epoch yet
  if (std::holds_alternative<quorum::Install>(*asked.request)) return;
  const quorum::Envelope& to =
      std::visit([](const auto& r) -> const quorum::Envelope& { return r.to; }, *asked.request);
  const auto [at, is_new] = attempts_.try_emplace(to.epoch);
  Attempt& attempt = at->second;
  if (is_new) attempt.opener = asked.opener;
  Expect(attempt.opener == asked.opener, "epoch ", to.epoch.number,
         " is taken by two openings: ", "of process ", attempt.opener, " and of process ",
         asked.opener);
}

void OpeningQuorumChecker::OnHeard(const OpeningHeard& heard) {
  const bool promises = std::holds_alternative<quorum::Promised>(*heard.answer);
  const bool lists = std::holds_alternative<quorum::InventoryTaken>(*heard.answer);
  if (!promises && !lists) return;
  const quorum::Envelope& from =
      std::visit([](const auto& a) -> const quorum::Envelope& { return a.from; }, *heard.answer);
  const auto attempt = attempts_.find(from.epoch);
  if (attempt == attempts_.end() || attempt->second.opener != heard.opener) return;
  Heard& of_pg = attempt->second.pgs[{from.pg, from.membership_epoch}];
  (promises ? of_pg.promised : of_pg.listed) |= Bit(heard.node);
}

void OpeningQuorumChecker::OnBegins(const OpeningBegins& begins) {
  Attempt& attempt = attempts_[begins.epoch];
  for (const backtrack::OpeningCount& count : *begins.counts) {
    const quorum::Membership* pg = disks_->memberships()->At(count.pg, count.membership.epoch);
    if (pg == nullptr) {
      return Fail(absl::StrCat("epoch ", begins.epoch.number, " begins with PG ", count.pg.value(),
                               ", which no disk knows"));
    }
    const NodeBits promised = DisksOf(*pg, count.promised);
    const NodeBits listed = DisksOf(*pg, count.listed);
    Expect(CanRead(*pg, promised) && CanRead(*pg, listed), "epoch ", begins.epoch.number,
           " begins, and of PG ", count.pg.value(), " ", count.promised.size(),
           " segments have promised it and ", count.listed.size(),
           " have listed what they hold: no read quorum");
    const Heard& heard = attempt.pgs[{count.pg, pg->epoch}];
    ExpectSaid(begins.epoch, "a promise", count.pg, promised & ~heard.promised);
    ExpectSaid(begins.epoch, "an inventory", count.pg, listed & ~heard.listed);
  }
}

void OpeningQuorumChecker::ExpectSaid(EpochId epoch, const char* what, PgId pg, NodeBits unsaid) {
  Expect(unsaid == 0, "epoch ", epoch.number, " begins with ", what, " of n",
         std::countr_zero(unsaid) + 1, " for PG ", pg.value(),
         ", which never gave it under that membership");
}

}  // namespace hexad::sim
