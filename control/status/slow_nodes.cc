#include "control/status/slow_nodes.h"

#include <algorithm>

namespace hexad::control {
namespace {

constexpr uint32_t kFewestWrites = 5;
constexpr size_t kFewestPeers = 2;
constexpr uint64_t kSlowFactor = 3;
constexpr uint64_t kNoticedUs = 15'000;
constexpr uint64_t kStuckWriteUs = 2'000'000;

// The lower median of a figure over the other nodes that have it; 0 if too few have.
template <class Figure>
uint64_t UsualOfPeers(const std::vector<NodeTimes>& nodes, const NodeTimes& node, Figure figure) {
  std::vector<uint64_t> figures;
  for (const NodeTimes& peer : nodes) {
    if (&peer != &node && figure(peer) != 0) figures.push_back(figure(peer));
  }
  if (figures.size() < kFewestPeers) return 0;
  std::ranges::sort(figures);
  return figures[(figures.size() - 1) / 2];
}

bool IsMuchLonger(uint64_t us, uint64_t peers_us) {
  return peers_us != 0 && us >= kSlowFactor * peers_us && us >= peers_us + kNoticedUs;
}

uint64_t UsualWrite(const NodeTimes& node) {
  return node.writes >= kFewestWrites ? node.median_write_us : 0;
}

std::optional<Slowness> SlownessOf(const std::vector<NodeTimes>& nodes, const NodeTimes& node) {
  const uint64_t write = UsualOfPeers(nodes, node, UsualWrite);
  // A disk that takes a second for each write finishes few of them, or none.
  const uint64_t longest = UsualOfPeers(nodes, node, [](const NodeTimes& peer) {
    return std::max(peer.longest_write_us, peer.waiting_us);
  });
  if (node.waiting_us >= kStuckWriteUs && IsMuchLonger(node.waiting_us, longest)) {
    return Slowness{Slowness::Of::kDisk, node.waiting_us, write != 0 ? write : longest};
  }
  const bool telling = node.writes >= kFewestWrites || IsMuchLonger(node.median_write_us, longest);
  if (telling && IsMuchLonger(node.median_write_us, write)) {
    return Slowness{Slowness::Of::kDisk, node.median_write_us, write};
  }
  const uint64_t ack =
      UsualOfPeers(nodes, node, [](const NodeTimes& peer) { return peer.median_ack_us; });
  if (!IsMuchLonger(node.fastest_ack_us, ack)) return std::nullopt;
  return Slowness{Slowness::Of::kAcks, node.median_ack_us, ack};
}

}  // namespace

std::vector<std::optional<Slowness>> FindSlowNodes(const std::vector<NodeTimes>& nodes) {
  std::vector<std::optional<Slowness>> found;
  found.reserve(nodes.size());
  for (const NodeTimes& node : nodes) found.push_back(SlownessOf(nodes, node));
  return found;
}

}  // namespace hexad::control
