// Opening: where a backtrack forks (docs/internals/forks.md). The head has been recovered, and a write quorum
// of every PG holds all of it; now the commit to go back to is looked for, in two questions: which
// one it is, over all PGs, and where each PG's chain stands there.
#include <algorithm>

#include "backtrack/opening_run.h"
#include "quorum/base/marks.h"

namespace hexad::backtrack {

void OpeningRun::OnAnswer(Pg& pg, int member, const quorum::CommitFound& found) {
  if (found.from.epoch != epoch_ || phase_ != Phase::kLocating) return;
  if (found.target != search_.question()) return;  // of the first question, and late
  if (found.history != next_->parent(pgs_.IndexOf(pg)).path.epoch()) return;
  pg.members[member].waiting = false;
  pg.members[member].found = found;
}

void OpeningRun::LookForTarget() {
  if (next_->branch_left_by().has_value()) return Enter(Phase::kLocating);
  const auto branch =
      BranchOf(next_->head(0), next_->recovered().vdl, *options_.backtrack, manifest_.name);
  if (!branch.ok()) return Fail(branch.status());
  if (!branch->has_value()) return Enter(Phase::kLocating);
  SOMETIMES(backtrack_returns_to_a_branch);
  next_->ReturnTo(**branch);
  for (Pg& pg : pgs_) {
    for (Member& member : pg.members) member.inventory.reset();
  }
  Enter(Phase::kInventory);
}

// One answer of each PG that is whole up to the recovered VDL is exact. Members may have gone since
// they were sealed: an epoch begins only while what it rests on can still be asked.
void OpeningRun::AfterFound() {
  const auto listed = [](const Member& m) { return m.inventory.has_value(); };
  const bool can_be_asked = std::all_of(pgs_.begin(), pgs_.end(), [&](const Pg& pg) {
    return pg.membership.Quorums().CanRead(pgs_.Those(pg, listed));
  });
  if (!can_be_asked) return;
  std::vector<quorum::CommitFound> answers;
  for (size_t i = 0; i < pgs_.size(); ++i) {
    const auto exact =
        std::find_if(pgs_[i].members.begin(), pgs_[i].members.end(), [&](const Member& member) {
          return member.found.has_value() && member.found->scl >= next_->recovered().pgs[i].tail;
        });
    if (exact == pgs_[i].members.end()) return;
    answers.push_back(*exact->found);
  }
  const auto done = search_.Take(answers, manifest_);
  if (!done.ok()) return Fail(done.status());
  if (!*done) {
    for (Pg& pg : pgs_) {
      for (Member& member : pg.members) member.found.reset();
    }
    return Enter(Phase::kLocating);
  }
  absl::Status planned = next_->GoBack(search_.fork()->lsn, search_.tails());
  if (!planned.ok()) return Fail(std::move(planned));
  Enter(Phase::kBeginning);
}

}  // namespace hexad::backtrack
