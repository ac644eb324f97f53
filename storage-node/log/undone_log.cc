#include "storage-node/log/undone_log.h"

#include <algorithm>

namespace hexad::storage_node {

Lsn EndOfUndoneLog(const TimelineLog& log) {
  if (log.is_damaged()) return Lsn::None();
  const quorum::Path& path = log.begun().path;
  const Lsn expired = std::min({log.pgmrpl(), log.vdl_heard(), log.read_hold()});
  const quorum::PathStep* step = &path.newest();
  for (const auto* before = path.closed().last(); before != nullptr;
       before = before->before.get()) {
    // A clone numbers its records from its fork, so it may use the LSNs that an ancestor skipped.
    if (step->timeline != path.timeline()) break;
    const Lsn end = step->first_lsn.Prev();
    if (end <= log.coalesced()) break;
    const bool is_unused = before->value.step.last_lsn < end;
    const bool is_complete = log.scl() >= before->value.tail;
    if (step->backtracked && is_unused && is_complete && end <= expired) return end;
    step = &before->value.step;
  }
  return Lsn::None();
}

}  // namespace hexad::storage_node
