#include "compute/core/reads/page_home.h"

#include <algorithm>

#include "quorum/base/checksum.h"
#include "quorum/base/marks.h"
#include "quorum/base/prng.h"

namespace hexad::compute {
namespace {

// A home has a queue, and the others get only probes. So it is always somewhat slower than they are.
bool IsMuchSlower(int member, const quorum::SegmentSelector& selector) {
  constexpr int kFactor = 4;
  const std::optional<Duration> own = selector.Mean(member);
  const std::optional<Duration> best = selector.BestMean();
  return own.has_value() && best.has_value() &&
         *own > *best * kFactor + quorum::SegmentSelector::kMinHedge;
}

}  // namespace

PageHome::PageHome(const quorum::Membership& membership, const AzId& zone) {
  for (int i = 0; i < std::ssize(membership.members); ++i) {
    if (membership.members[i].az == zone) candidates_.push_back({i});
  }
  // Rendezvous hashing: every reader of the zone agrees, and a replacement moves no other PG.
  std::ranges::stable_sort(candidates_, {}, [&](const Candidate& candidate) {
    const NodeId& node = membership.members[candidate.member].node;
    return Mix64(membership.pg.value() ^ Checksum(node.value()));
  });
}

std::optional<int> PageHome::Choose(const quorum::SegmentSelector& selector, Lsn complete_to,
                                    Instant now) const {
  for (const Candidate& candidate : candidates_) {
    if (!selector.CanAnswer(candidate.member, complete_to)) continue;
    if (selector.HasFailed(candidate.member) && now < candidate.retry_at) {
      SOMETIMES(read_avoids_a_home_that_failed);
      continue;
    }
    if (candidate.slow_since.has_value() && now - *candidate.slow_since >= kSlowFor) continue;
    return candidate.member;
  }
  return std::nullopt;
}

void PageHome::OnAnswer(int member, const quorum::SegmentSelector& selector, Instant now) {
  for (Candidate& candidate : candidates_) {
    if (candidate.member == member) candidate.pause = kFirstPause;
    if (!IsMuchSlower(candidate.member, selector)) {
      candidate.slow_since.reset();
    } else if (!candidate.slow_since.has_value()) {
      candidate.slow_since = now;
    }
  }
}

// The reads of one call fail together, and count once.
void PageHome::OnFailure(int member, Instant now) {
  const auto candidate = std::ranges::find(candidates_, member, &Candidate::member);
  if (candidate == candidates_.end() || now < candidate->retry_at) return;
  candidate->retry_at = now + candidate->pause;
  candidate->pause = std::min(candidate->pause * 2, kLongestPause);
}

}  // namespace hexad::compute
