#include "quorum/sets/preferred_disks.h"

#include <algorithm>
#include <cstddef>
#include <utility>

namespace hexad::quorum {
namespace {

// One node that is down outweighs a whole zone of drained ones, and a missing node outweighs both.
constexpr size_t kDrainedPenalty = 1;
constexpr size_t kDownPenalty = size_t{2} * kMaxMembers;
constexpr size_t kMissingPenalty = kDownPenalty * kDownPenalty;

// A node or a zone.
struct RankedDisks {
  size_t penalty = 0;
  std::vector<RosterNode> disks;
};

// Merges the `needed` best options, and all others without a penalty.
RankedDisks MergeBest(std::vector<RankedDisks> options, size_t needed) {
  std::ranges::stable_sort(options, {}, &RankedDisks::penalty);
  RankedDisks best;
  if (options.size() < needed) best.penalty = kMissingPenalty;
  for (size_t i = 0; i < options.size() && (i < needed || options[i].penalty == 0); ++i) {
    best.penalty += options[i].penalty;
    best.disks.insert(best.disks.end(), options[i].disks.begin(), options[i].disks.end());
  }
  return best;
}

}  // namespace

std::vector<RosterNode> PreferredDisks(const std::map<NodeId, CandidateDisk>& candidates,
                                       int copies) {
  const int zones_needed = std::clamp(copies, 1, kAzsPerPg);
  std::map<AzId, std::vector<RankedDisks>> nodes_by_zone;
  for (const auto& [node, candidate] : candidates) {
    const size_t penalty =
        (candidate.running ? 0 : kDownPenalty) + (candidate.drained ? kDrainedPenalty : 0);
    nodes_by_zone[candidate.az].push_back(
        {penalty, {RosterNode{node, candidate.az, candidate.disk}}});
  }
  std::vector<RankedDisks> zones;
  zones.reserve(nodes_by_zone.size());
  for (auto& [az, nodes] : nodes_by_zone) {
    zones.push_back(MergeBest(std::move(nodes), static_cast<size_t>(copies / zones_needed)));
  }
  std::vector<RosterNode> disks =
      MergeBest(std::move(zones), static_cast<size_t>(zones_needed)).disks;
  std::ranges::sort(disks, {}, &RosterNode::node);
  return disks;
}

}  // namespace hexad::quorum
