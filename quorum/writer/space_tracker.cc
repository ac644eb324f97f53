#include "quorum/writer/space_tracker.h"

#include <algorithm>
#include <array>
#include <functional>
#include <utility>

#include "quorum/base/check.h"

namespace hexad::quorum {
namespace {

// Each is ranked separately, because the nodes' reserves may differ.
constexpr std::array kThresholds = {&Headroom::until_low, &Headroom::until_full,
                                    &Headroom::with_reserve};

}  // namespace

void SpaceTracker::Report(const NodeId& node, DiskSpace space, const std::vector<Membership>& pgs,
                          Instant now) {
  grace_ends_ = std::min(grace_ends_, now + kGrace);
  const bool grace_ended = now >= grace_ends_ && std::exchange(in_grace_, false);
  const auto [report, is_new] = reports_.try_emplace(node, space);
  if (is_new || std::exchange(report->second, space) != space || grace_ended) Recompute(pgs);
}

void SpaceTracker::NodeDown(const NodeId& node, const std::vector<Membership>& pgs) {
  if (reports_.erase(node) > 0) Recompute(pgs);
}

void SpaceTracker::Recompute(const std::vector<Membership>& pgs) {
  headroom_.reset();
  Headroom worst;
  for (const Membership& pg : pgs) {
    const std::optional<Headroom> of_pg = OfWriteQuorum(pg);
    if (!of_pg.has_value()) return;
    for (const auto threshold : kThresholds) {
      worst.*threshold = std::min(worst.*threshold, (*of_pg).*threshold);
    }
  }
  INVARIANT(worst.until_low <= worst.until_full && worst.until_full <= worst.with_reserve);
  headroom_ = worst;
}

std::optional<Headroom> SpaceTracker::OfWriteQuorum(const Membership& pg) const {
  std::vector<std::pair<int, Headroom>> members;
  MemberSet reported;
  for (size_t i = 0; i < pg.members.size(); ++i) {
    const auto report = reports_.find(pg.members[i].node);
    if (report != reports_.end()) {
      reported.Add(static_cast<int>(i));
      members.emplace_back(static_cast<int>(i), report->second.headroom());
    } else if (in_grace_) {
      members.emplace_back(static_cast<int>(i), Headroom());
    }
  }
  const QuorumSet quorums = pg.Quorums();
  if (!quorums.CanWrite(reported)) return std::nullopt;
  Headroom result;
  for (const auto threshold : kThresholds) {
    std::ranges::sort(members, std::greater(),
                      [threshold](const auto& member) { return member.second.*threshold; });
    MemberSet roomiest;
    for (auto next = members.begin(); !quorums.CanWrite(roomiest); ++next) {
      INVARIANT(next != members.end());
      roomiest.Add(next->first);
      result.*threshold = next->second.*threshold;
    }
  }
  return result;
}

}  // namespace hexad::quorum
