#include "storage-node/log/refill_gate.h"

#include <algorithm>

#include "quorum/base/marks.h"

namespace hexad::storage_node {
namespace {

// Up to where the head and all branches are complete; Max() if they lack nothing of earlier epochs.
Lsn LowestGap(const TimelineLog& log) {
  const Lsn head = log.scl() < log.begun().fork_tail() ? log.scl() : Lsn::Max();
  return std::min(head, log.BranchesWholeTo());
}

}  // namespace

bool RefillGate::Admit(const TimelineLog& log, const quorum::Refill& refill,
                       HotLogPressure pressure, Instant now) {
  if (pressure == HotLogPressure::kDraining) {
    SOMETIMES(refill_waits_for_the_coalescer);
    return false;
  }
  const Lsn gap = LowestGap(log);
  if (pressure == HotLogPressure::kNone || log.SclOn(refill.parent) <= gap) return true;
  // The room up to twice the limit is left to the gossip that closes the gap.
  const bool is_waiting = wait_.has_value() && wait_->recovery == refill.to.epoch;
  if (!is_waiting || (wait_->gap != gap && !wait_->timed_out)) {
    SOMETIMES(refill_waits_for_a_gap);
    wait_ = Wait{refill.to.epoch, gap, now};
  }
  wait_->timed_out = now - wait_->since >= kGossipTimeout;
  return wait_->timed_out;
}

}  // namespace hexad::storage_node
