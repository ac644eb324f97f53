#include "cli/verify/undone.h"

namespace hexad::cli {

bool IsUndone(const quorum::PgPath& history, Lsn lsn, uint64_t claimant, Lsn retained_from) {
  if (history.path.CanForkAt(lsn)) return false;  // it is visible
  for (const quorum::Branch& branch : history.branches) {
    if (lsn > branch.end.at || !branch.path.CanForkAt(lsn)) continue;
    size_t step = branch.path.size() - 1;
    while (step > 0 && branch.path.At(step).first_lsn > lsn) --step;
    return claimant == 0 || branch.path.At(step).epoch.claimant == claimant;
  }
  if (lsn >= retained_from) return false;
  // The backtrack's own epoch is empty if another writer opened the volume after it.
  // Start at the newest step: a clone reuses the LSNs that its ancestors skipped.
  bool is_undone = false;
  for (size_t i = history.path.size(); i > 0 && history.path.At(i - 1).first_lsn > lsn; --i) {
    const quorum::PathStep& step = history.path.At(i - 1);
    if (step.backtracked || !step.is_empty()) is_undone = step.backtracked;
  }
  return is_undone;
}

}  // namespace hexad::cli
