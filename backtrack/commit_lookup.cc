#include "backtrack/commit_lookup.h"

#include <utility>

namespace hexad::backtrack {
namespace {

bool Counts(const quorum::Membership& pg, const NodeId& node) {
  for (int i = 0; i < static_cast<int>(pg.members.size()); ++i) {
    if (pg.members[i].node == node && pg.Counts(i)) return true;
  }
  return false;
}

}  // namespace

CommitLookup::CommitLookup(Question question, std::vector<Pg> pgs)
    : question_(std::move(question)) {
  std::vector<quorum::Membership> memberships;
  for (const Pg& pg : pgs) memberships.push_back(pg.membership);
  pgs_.Grow(memberships);
  for (size_t i = 0; i < pgs.size(); ++i) {
    pgs_[i].history = std::move(pgs[i].history);
    pgs_[i].tail = pgs[i].tail;
  }
}

void CommitLookup::Ask(const NodeId& node, std::vector<quorum::Send>& out) const {
  for (const Asked& pg : pgs_) {
    if (pg.exact.has_value() || !Counts(pg.membership, node)) continue;
    const quorum::Envelope to{question_.timeline, pg.membership.pg, question_.epoch,
                              pg.membership.epoch};
    // A node is asked only once, so it must not refuse for being behind.
    if (pg.membership.epoch > MembershipEpoch(1)) {
      out.push_back({node, quorum::Install{to, pg.membership}});
    }
    // The epoch's own history has begun at whoever may answer.
    const bool is_own = pg.history.path.epoch() == question_.epoch;
    out.push_back({node, quorum::FindCommit{to, is_own ? quorum::PgPath() : pg.history,
                                            question_.up_to, question_.target}});
  }
}

void CommitLookup::Adopt(const quorum::Membership& membership) {
  pgs_.Remember(membership);
  if (Asked* const pg = pgs_.Find(membership.pg)) pgs_.Renew(*pg);
}

void CommitLookup::Take(const quorum::CommitFound& found) {
  if (found.target != question_.target || found.from.timeline != question_.timeline) return;
  Asked* const pg = pgs_.Find(found.from.pg);
  if (pg == nullptr || found.history != pg->history.path.epoch()) return;
  if (found.from.membership_epoch != pg->membership.epoch) return;
  if (found.scl >= pg->tail) pg->exact = found;
}

// Where times fall along the history, a PG's first commit that is later than a time may lie before
// another PG's last one that is not.
std::optional<CommitsAround> CommitLookup::Result() const {
  CommitsAround around;
  for (const Asked& pg : pgs_) {
    if (!pg.exact.has_value()) return std::nullopt;
    around.Add(pg.exact->before, std::nullopt);
  }
  for (const Asked& pg : pgs_) {
    const auto& after = pg.exact->after;
    const bool is_later =
        !around.before.has_value() || !after.has_value() || after->lsn >= around.before->lsn;
    if (is_later) around.Add(std::nullopt, after);
  }
  return around;
}

}  // namespace hexad::backtrack
