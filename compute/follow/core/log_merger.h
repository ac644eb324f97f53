// Merges the boxcars of all PGs into complete commits, along one history.
//
// Each record links to the previous one of the volume, so the chain alone proves that nothing is
// missing. It cannot prove that a record is visible: the links of annulled records fit too. So a
// merger takes only records of the epoch that the history has at their LSN, and a new history needs
// a new merger. Where a path is folded, the older epochs of a step are unknown, and leave a hole.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "compute/follow/core/events.h"
#include "quorum/log/boxcar.h"
#include "quorum/log/path.h"

namespace hexad::follow {

class LogMerger {
 public:
  // REQUIRES: position.lsn is the newest commit of `history` at or below position.read_to.
  LogMerger(quorum::Path history, const LogPosition& position);

  // In any order, and also twice.
  void Add(const quorum::Boxcar& boxcar);
  // The next commits at or below `durable`, about `max_bytes` of them; nothing if none is complete.
  std::optional<Commits> Take(Lsn durable, size_t max_bytes);
  void DropPending();

  const quorum::Path& history() const { return history_; }
  const LogPosition& position() const { return position_; }
  // The chain is complete up to here, which may be inside an MTR.
  Lsn merged_to() const { return merged_to_; }
  // The lowest record that waits for its predecessor or for the VDL; Max() if there is none.
  Lsn first_pending() const { return pending_.empty() ? Lsn::Max() : pending_.begin()->first; }
  size_t pending_bytes() const { return pending_bytes_; }
  size_t open_bytes() const { return open_bytes_; }  // of the MTR that is not complete yet

 private:
  // False if its first record cannot be merged.
  bool MergeRun(const BytesRef& run, Lsn durable, Commits& out);
  void AddPending(Lsn first, BytesRef run);

  quorum::Path history_;
  LogPosition position_;
  Lsn link_;                         // what the next record must link to
  Lsn merged_to_;                    // max(link_, position_.read_to)
  std::map<Lsn, BytesRef> pending_;  // visible records of one PG, by first LSN
  size_t pending_bytes_ = 0;
  std::vector<BytesRef> open_;
  size_t open_bytes_ = 0;
};

}  // namespace hexad::follow
