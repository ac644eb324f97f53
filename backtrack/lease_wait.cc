#include "backtrack/lease_wait.h"

#include <algorithm>
#include <utility>

#include "quorum/base/check.h"
#include "quorum/base/marks.h"
#include "quorum/base/prng.h"
#include "quorum/lease.h"

namespace hexad::backtrack {

LeaseWait::LeaseWait(const OpeningOptions& options, EpochId parent, quorum::Envelope to,
                     quorum::Membership first_pg)
    : parent_(parent),
      length_(quorum::LeaseLengthOf(parent)),
      to_(to),
      first_pg_(std::move(first_pg)),
      round_(Mix64(to.epoch.claimant) + to.epoch.number),
      expires_at_(first_pg_.members.size(), Instant::Never()) {
  INVARIANT(parent < to.epoch);
  INVARIANT(to.pg == first_pg_.pg && to.membership_epoch == first_pg_.epoch);
  const bool own = parent == options.previous || parent.claimant == options.claimant;
  if (!own || length_ == Duration()) return;
  // The next successor knows only the new epoch's length.
  INVARIANT(quorum::LeaseLengthOf(to.epoch) >= length_);
  SOMETIMES(lease_passes_to_its_holders_next_epoch);
  length_ = Duration();
}

bool LeaseWait::Advance(quorum::MemberSet promised, Instant now, Opening::Effects& out) {
  const int members = static_cast<int>(expires_at_.size());
  quorum::MemberSet expired;
  for (int i = 0; i < members; ++i) {
    if (expires_at_[i] <= now) expired.Add(i);
  }
  if (length_ > Duration() && first_pg_.Quorums().CanWrite(expired)) {
    SOMETIMES(successor_waits_out_a_lease);
    length_ = Duration();
  }
  if (length_ == Duration()) {
    Suspend();
    return true;
  }
  if (polling() && now < next_poll_) return false;
  next_poll_ = now + kPollInterval;
  const quorum::Poll poll{to_, round_, /*brief=*/true, quorum::LeaseAction::kAwait};
  for (int i = 0; i < members; ++i) {
    if (promised.Has(i)) out.emplace_back(quorum::Send{first_pg_.members[i].node, poll});
  }
  return false;
}

bool LeaseWait::OnPolled(int member, const quorum::Polled& polled, Instant now) {
  if (length_ == Duration() || polled.round != round_ || polled.from.pg != to_.pg) return true;
  if (polled.from.epoch != to_.epoch) return polled.from.epoch < to_.epoch;
  INVARIANT(member >= 0 && member < static_cast<int>(expires_at_.size()));
  // The member echoes no earlier epoch any more, so each of its reports stays true.
  const Instant expiry = now + (length_ - Duration::Millis(polled.lease_idle_ms));
  expires_at_[member] = std::min(expires_at_[member], expiry);
  if (polled.lease_returned == parent_) {
    SOMETIMES(successor_finds_the_lease_returned);
    length_ = Duration();
  }
  return true;
}

}  // namespace hexad::backtrack
