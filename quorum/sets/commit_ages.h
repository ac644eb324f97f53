// Since when this process has known a volume's commits to be durable (docs/internals/forks.md). A commit is
// at least that old, whatever the wall clock says. Time before the process started does not count.
#pragma once

#include <cstddef>
#include <vector>

#include "quorum/base/instant.h"
#include "quorum/base/types.h"

namespace hexad::quorum {

class CommitAges {
 public:
  static constexpr int kSamplesPerWindow = 32;

  void SetWindow(Duration window) { window_ = window; }
  // A new epoch. If VDL has changed, the known commits may have been undone, and are forgotten.
  void BeginEpoch(Lsn vdl, Instant now);
  void Observe(Lsn vdl, Instant now);
  // The time from `since` to `now` does not count: the history could not be used.
  void Exclude(Instant since, Instant now);
  // The newest known commit that was durable a window ago; None() if there is none.
  Lsn Expired(Instant now) const;
  // When Expired will exceed `lsn`; Never() if that takes another commit.
  Instant Passes(Lsn lsn) const;
  size_t size() const { return samples_.size(); }

 private:
  struct Sample {
    Lsn vdl;
    Instant at;
  };

  Duration window_;
  std::vector<Sample> samples_;  // by LSN; the last one is the newest commit
};

}  // namespace hexad::quorum
