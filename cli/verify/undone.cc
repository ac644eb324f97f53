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
  for (const quorum::PathStep& step : history.path.steps()) {
    if (step.first_lsn <= lsn) continue;
    if (step.backtracked || !step.is_empty()) return step.backtracked;
  }
  return false;
}

}  // namespace hexad::cli
