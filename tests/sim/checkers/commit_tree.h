// The commits of a volume and its clones, as a tree. Each epoch is a chain of commits that starts at
// the commit which its recovery or backtrack chose. A clone and its parent reuse each other's LSNs
// above the fork, so an LSN alone does not identify a commit.
//
// The tree is built from events only, so it does not depend on the product's quorum::Path.
#pragma once

#include <map>
#include <utility>

#include "tests/sim/event.h"

namespace hexad::sim {

class CommitTree {
 public:
  struct Commit {
    TimelineId timeline = kVolume;
    Lsn lsn = Lsn::None();  // None(): the root, an empty volume
    EpochId epoch = EpochId::Root();
    const Commit* fork = nullptr;  // where its epoch started; nullptr for the root

    // Is `other` this commit or one of its ancestors?
    bool Includes(const Commit& other) const;
  };

  void AddClone(const CloneMade& clone);
  void AddEpoch(TimelineId timeline, const quorum::WriterStart& start);
  // The result lives as long as the tree. REQUIRES: the MTR's epoch was added.
  const Commit& AddCommit(TimelineId timeline, const MtrIssued& mtr);
  // The timeline's own or inherited commit at `lsn`; nullptr if there is none.
  const Commit* Find(TimelineId timeline, Lsn lsn) const;

 private:
  struct Origin {
    TimelineId parent;
    Lsn fork;
  };

  Commit root_;
  std::map<TimelineId, Origin> clones_;
  std::map<std::pair<TimelineId, EpochId>, const Commit*> forks_;
  std::map<std::pair<TimelineId, Lsn>, Commit> commits_;
};

}  // namespace hexad::sim
