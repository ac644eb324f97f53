#include "compute/repair/core/voters.h"

#include <algorithm>
#include <functional>
#include <map>

namespace hexad::compute {

int RegisterCopies(const std::vector<quorum::RosterNode>& founders) {
  for (const int copies : {6, 3}) {
    if (quorum::PlaceSegments(0, founders, copies).ok()) return copies;
  }
  return 1;
}

// The worst register lies in the three AZs that miss the most.
int FewestAcceptors(const std::vector<quorum::RosterNode>& founders,
                    const std::set<NodeId>& present) {
  const int copies = RegisterCopies(founders);
  const int per_az = std::max(copies / 3, 1);
  std::map<AzId, int> absent;
  for (const quorum::RosterNode& founder : founders) {
    if (!present.contains(founder.node)) ++absent[founder.az];
  }
  std::vector<int> missed;
  missed.reserve(absent.size());
  for (const auto& [az, count] : absent) missed.push_back(std::min(count, per_az));
  std::ranges::sort(missed, std::greater());
  missed.resize(static_cast<size_t>(copies / per_az));
  int fewest = copies;
  for (const int count : missed) fewest -= count;
  return fewest;
}

const quorum::Voter* FindVoter(const std::vector<quorum::Voter>& voters, const NodeId& node) {
  const auto found = std::ranges::find(voters, node, &quorum::Voter::node);
  return found == voters.end() ? nullptr : &*found;
}

bool VoteCounts(const std::vector<quorum::Voter>& known, const NodeId& node, Incarnation disk,
                const std::vector<quorum::Voter>& own) {
  const quorum::Voter* voter = FindVoter(known, node);
  if (voter == nullptr) return true;
  const quorum::Voter* admitted = FindVoter(own, node);
  return voter->incarnation == disk && admitted != nullptr && *admitted == *voter;
}

}  // namespace hexad::compute
