// Decides how much coalesced log a copy keeps for members that lack it (docs/guides/troubleshooting.md).
//
// A member catches up from the log while that is cheaper than copying the pages. Once its backlog
// exceeds the budget it is abandoned: no log is kept for it, and it rebuilds its copy when it
// returns. Nothing here is stored.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <set>

#include "quorum/base/types.h"
#include "storage-node/log/plans.h"

namespace hexad::storage_node {

class PeerBacklog {
 public:
  // The other members' SCLs; None() where it is unknown.
  using Scls = std::map<NodeId, Lsn>;

  // The log of this plan has been coalesced, and is still on the disk.
  void OnCoalescing(const CoalescePlan& plan);
  // A sweep found so many bytes of coalesced log, which may be from before this process started.
  void OnCounted(Lsn coalesced, uint64_t bytes);
  // The log up to here is about to be deleted.
  void OnDeleting(Lsn up_to);
  Lsn deleted_to() const { return deleted_to_; }

  // Abandons and readmits peers, and returns the LSN up to which the others need no log. That is
  // never above what `write` members have reported, this one included.
  Lsn NeededAbove(const Scls& peers, uint32_t write, uint64_t budget);
  // Deleting the log up to the result leaves at most `bytes`; None() if it fits already.
  Lsn WindowStart(uint64_t bytes) const;

 private:
  static constexpr size_t kMaxPieces = 256;
  struct Piece {
    Lsn up_to;
    uint64_t bytes = 0;
  };

  uint64_t BytesAbove(Lsn lsn) const;

  std::deque<Piece> pieces_;  // the stored log, one piece per coalescing, oldest first
  Lsn deleted_to_;
  std::set<NodeId> abandoned_;
};

}  // namespace hexad::storage_node
