#include "compute/repair/core/register_compaction.h"

#include <algorithm>

#include "compute/repair/core/voters.h"
#include "quorum/base/check.h"

namespace hexad::compute {
namespace {

constexpr size_t kFewRegisters = 64;  // one turn decides them

}  // namespace

void ListedRegister::Add(const NodeId& seat, const quorum::RegisterState& state,
                         const quorum::RegisterFloors& floors) {
  newest.promised = std::max(newest.promised, state.promised);
  if (state.accepted < newest.accepted) return;
  if (state.accepted > newest.accepted) holders.clear();
  holders.insert(seat);
  is_forgotten = floors.Forgets(state);
  newest.accepted = state.accepted;
  newest.value = is_forgotten ? "" : state.value;
}

bool ListedRegister::IsSettled(const std::vector<NodeId>& acceptors) const {
  if (newest.promised > newest.accepted) return false;
  const auto holds = [this](const NodeId& seat) { return holders.contains(seat); };
  return is_forgotten || std::ranges::count_if(acceptors, holds) >=
                             RegisterWriteQuorum(static_cast<int>(acceptors.size()));
}

std::optional<std::set<TimelineId>> AllStoredTimelines(const ClusterView& view,
                                                       const ClusterHealth& health) {
  const auto is_up = [](const auto& node) { return node.second.state == NodeState::kUp; };
  if (!std::ranges::all_of(health.nodes, is_up) || health.PgsNotWhole() > 0) return std::nullopt;
  std::set<TimelineId> stored;
  for (const auto& [node, disk] : view.reports) {
    for (const quorum::SegmentReport& segment : disk.segments) {
      // A node deletes a timeline from all its PGs at once, so the first PGs suffice.
      if (segment.HasUnlistedCopies() && segment.shape.first_page == PageNo(0)) return std::nullopt;
      for (const quorum::CopyReport& copy : segment.copies) {
        if (!copy.dropped) stored.insert(copy.timeline);
      }
    }
  }
  return stored;
}

bool IsWorthCompacting(size_t registers, size_t obsolete, const CompactionOptions& options) {
  INVARIANT(obsolete <= registers);
  return obsolete >= options.min_garbage &&
         (registers - obsolete <= kFewRegisters || 2 * obsolete >= registers - obsolete);
}

std::vector<std::string> RegistersToDecide(const ListedRegisters& registers,
                                           const std::set<std::string>& obsolete,
                                           const std::vector<quorum::RosterNode>& founders,
                                           uint32_t floor) {
  std::vector<std::string> keys;
  for (const auto& [key, listed] : registers) {
    const bool would_be_lost =
        !obsolete.contains(key) && listed.newest.accepted < quorum::BallotFloor(floor);
    // A ballot may still discard an undecided tombstone, after a reader has found the name gone.
    if (would_be_lost || !listed.IsSettled(RegisterAcceptors(founders, key))) keys.push_back(key);
  }
  return keys;
}

}  // namespace hexad::compute
