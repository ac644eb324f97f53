#include "tests/sim/checkers/commit_tree.h"

namespace hexad::sim {

bool CommitTree::Commit::Includes(const Commit& other) const {
  for (const Commit* at = this; at != nullptr && at->lsn >= other.lsn; at = at->fork) {
    if (at->timeline == other.timeline && at->epoch == other.epoch) return true;
  }
  return false;
}

void CommitTree::AddClone(const CloneMade& clone) {
  clones_.emplace(clone.timeline, Origin{clone.parent, clone.forked_at});
}

void CommitTree::AddEpoch(TimelineId timeline, const quorum::WriterStart& start) {
  forks_[{timeline, start.epoch}] = Find(timeline, start.vdl);
}

const CommitTree::Commit& CommitTree::AddCommit(TimelineId timeline, const MtrIssued& mtr) {
  const Commit commit{timeline, mtr.commit, mtr.epoch, forks_.at({timeline, mtr.epoch})};
  return commits_.try_emplace({timeline, mtr.commit}, commit).first->second;
}

const CommitTree::Commit* CommitTree::Find(TimelineId timeline, Lsn lsn) const {
  if (lsn.IsNone()) return &root_;
  const auto clone = clones_.find(timeline);
  if (clone != clones_.end() && lsn <= clone->second.fork) return Find(clone->second.parent, lsn);
  const auto found = commits_.find({timeline, lsn});
  return found == commits_.end() ? nullptr : &found->second;
}

}  // namespace hexad::sim
