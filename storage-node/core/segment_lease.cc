#include "storage-node/core/segment_lease.h"

#include <algorithm>
#include <cstdint>

#include "quorum/base/check.h"
#include "quorum/base/marks.h"
#include "quorum/lease.h"

namespace hexad::storage_node {

// `now` can go back: a request that waited for a membership keeps its arrival time.
void SegmentLease::OnPoll(const quorum::Poll& poll, const Context& segment, Instant now,
                          quorum::Polled& response) {
  // The holder recognizes an echo by this, so each response that it counts is recorded below.
  INVARIANT(response.from.epoch == segment.promised && response.round == poll.round);
  const bool current = poll.to.epoch == segment.promised;
  if (current && poll.lease == quorum::LeaseAction::kRenew) {
    renewed_at_ = std::max(renewed_at_, now);
  } else if (current && poll.lease == quorum::LeaseAction::kAwait) {
    successor_ = poll.to.epoch;
    successor_heard_at_ = now;
  }
  if (poll.lease != quorum::LeaseAction::kNone) {
    const Duration idle = now - std::max(renewed_at_, segment.member_since);
    response.lease_idle_ms =
        static_cast<uint32_t>(std::clamp(idle, Duration(), quorum::kMaxLeaseLength).millis());
    response.lease_returned = returned_;
    return;
  }
  // To other standbys a successor is a live writer until its own heartbeats take over. Otherwise they
  // would outbid it, and wait for a lease that it never held and so does not return.
  const Duration silence = std::max(now - successor_heard_at_, Duration());
  const bool waiting = successor_ == segment.promised && successor_ > segment.in_use;
  if (!waiting || silence >= kSuccessorTimeout || poll.to.epoch.claimant == successor_.claimant)
    return;
  SOMETIMES(waiting_successor_counts_as_writer);
  response.writer_silent_ms = silence.millis();
  response.writer_left = false;
}

void SegmentLease::OnSeal(EpochId epoch, Instant now) {
  if (quorum::LeaseLengthOf(epoch) == Duration()) return;
  successor_ = epoch;
  successor_heard_at_ = now;
}

void SegmentLease::Return(EpochId epoch, EpochId promised) {
  // An epoch from the future would hide later returns.
  if (epoch <= promised) returned_ = std::max(returned_, epoch);
}

}  // namespace hexad::storage_node
