// What several histories see of a family's logs, together: a segment keeps what any of them sees.
// Histories share most of their steps, and each step is looked at once.
#pragma once

#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "quorum/log/boxcar.h"
#include "quorum/log/path.h"
#include "storage-node/log/store_batch.h"

namespace hexad::storage_node {

// A history whose records are kept up to `end`: the head, a branch, or what a clone sees.
struct Kept {
  const quorum::Path* path;
  Lsn end;
};

class KeptLog {
 public:
  explicit KeptLog(const std::vector<Kept>& histories);

  // Does one of them pass through that epoch?
  bool Names(TimelineId timeline, EpochId epoch) const {
    return steps_.contains({timeline, epoch});
  }
  bool Sees(TimelineId timeline, Lsn lsn) const;
  // The last of a boxcar's records that one of them sees.
  std::optional<Lsn> LastOf(const quorum::Boxcar& boxcar) const;
  // What they see at or below `up_to`, newest first; nothing overlaps.
  std::vector<LsnRange> RangesUpTo(Lsn up_to) const;

 private:
  void Add(const quorum::PathStep& step, Lsn end);

  // What is seen of each epoch; nothing: none of its records are.
  std::map<std::pair<TimelineId, EpochId>, std::optional<LsnRange>> steps_;
  std::vector<LsnRange> ranges_;
};

}  // namespace hexad::storage_node
