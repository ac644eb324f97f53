// The epoch that an opening begins: which history it continues, and where it forks. The opening
// tells it what the segments answered (docs/internals/recovery.md, docs/internals/forks.md).
//
//   Fork      --> it forks at the recovered VDL
//   ReturnTo  --> a backtrack's target lies on a branch, which is recovered as well
//   GoBack    --> it forks at the backtrack's commit instead, and what follows is left as a branch
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "backtrack/opening.h"
#include "backtrack/opening_fold.h"
#include "backtrack/volume_recovery.h"
#include "quorum/log/pg_path.h"

namespace hexad::backtrack {

class NewEpoch {
 public:
  // `parents`: by PG, the history that is recovered. `volume` is for messages.
  NewEpoch(std::string volume, EpochId epoch, std::vector<quorum::PgPath> parents, uint64_t lal)
      : volume_(std::move(volume)), epoch_(epoch), lal_(lal), parents_(std::move(parents)) {}

  // DATA_LOSS if what the segments hold is no place where this history can fork: it came from peers.
  absl::Status Fork(quorum::Recovered recovered, const Foldable& foldable);
  // The same two steps, inventory and refill, follow along this branch of the head. Its end is a VDL
  // that was recovered once, so there is no walk.
  void ReturnTo(size_t branch);
  // `tails`: by PG, its last record at or below the fork.
  absl::Status GoBack(Lsn fork, const std::vector<Lsn>& tails);
  // What was heard as durable is found by every read quorum, also by one that does not include this
  // member. DATA_LOSS otherwise. REQUIRES: is_recovered().
  absl::Status CheckHeard(Lsn vdl_heard, const NodeId& by) const;

  // What can be read while it has not begun: its history up to the recovered VDL. The manifest and
  // the SCLs are missing.
  OpenedReadOnly Sealed() const;

  bool is_recovered() const { return recovered_.has_value(); }
  const quorum::Recovered& recovered() const { return *recovered_; }
  // The history that is recovered: the head's, or that of the branch that is returned to.
  const quorum::PgPath& parent(size_t pg) const { return parents_[pg]; }
  const quorum::PgPath& head(size_t pg) const { return heads_.empty() ? parents_[pg] : heads_[pg]; }
  // The epoch that left the branch that is returned to; nothing: the head is recovered.
  std::optional<EpochId> branch_left_by() const;
  // The new epoch's own.
  const quorum::PgPath& path(size_t pg) const { return paths_[pg]; }
  Lsn first_lsn() const { return first_lsn_; }

 private:
  absl::Status Lost(size_t pg, const std::string& what, const absl::Status& why) const;

  std::string volume_;
  EpochId epoch_;
  uint64_t lal_;
  std::vector<quorum::PgPath> parents_;
  std::vector<quorum::PgPath> heads_;  // while a branch is returned to
  std::optional<size_t> branch_;       // of the head's
  std::optional<quorum::Recovered> recovered_;
  std::optional<quorum::Recovered> left_;  // the head, as it was recovered, if that is a branch now
  std::vector<quorum::PgPath> paths_;
  Lsn first_lsn_;
};

}  // namespace hexad::backtrack
