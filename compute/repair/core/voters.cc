#include "compute/repair/core/voters.h"

#include <algorithm>
#include <functional>
#include <map>

#include "quorum/base/checksum.h"

namespace hexad::compute {

int RegisterCopies(const std::vector<quorum::RosterNode>& founders) {
  for (const int copies : {6, 3}) {
    if (quorum::PlaceSegments(0, founders, copies).ok()) return copies;
  }
  return 1;
}

std::vector<NodeId> RegisterAcceptors(const std::vector<quorum::RosterNode>& founders,
                                      const std::string& key) {
  const auto members = quorum::PlaceSegments(Checksum(key), founders, RegisterCopies(founders));
  if (!members.ok()) return {};
  std::vector<NodeId> seats;
  for (const quorum::Member& member : *members) seats.push_back(member.node);
  return seats;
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

bool VoteCounts(const std::vector<quorum::Voter>& known, const NodeId& seat, Incarnation disk,
                const std::vector<quorum::Voter>& own) {
  return !IsSuperseded(known, seat, disk) && LastHealing(own, seat) == LastHealing(known, seat);
}

std::optional<NodeId> CountedSeat(const std::vector<quorum::Voter>& known, const NodeId& node,
                                  const quorum::DiskReport& report) {
  const NodeId& seat = report.seat == NodeId() ? node : report.seat;
  if (report.votes && VoteCounts(known, seat, report.incarnation, report.voters)) return seat;
  return std::nullopt;
}

}  // namespace hexad::compute
