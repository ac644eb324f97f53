#include "cli/chaos/random_episodes.h"

#include <bit>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace hexad::chaos {
namespace {

constexpr uint32_t kAllNodes = (1U << kNodes) - 1;

uint32_t ZoneWith(uint64_t node) { return 3U << (node / 2 * 2); }

std::string NodeList(uint32_t nodes) {
  std::vector<std::string> names;
  for (int i = 0; i < kNodes; ++i) {
    if ((nodes >> i & 1U) != 0) names.push_back(absl::StrCat("n", i + 1));
  }
  return absl::StrJoin(names, ",");
}

// A zone is more than its nodes: it may hold the writer. All nodes are not all zones for that reason.
std::string TargetList(uint32_t nodes) {
  for (int zone = 0; zone < kNodes / 2 && nodes != kAllNodes; ++zone) {
    const uint32_t members = 3U << (zone * 2);
    if ((nodes & members) != members) continue;
    const std::string name = absl::StrCat("az:", std::string(1, static_cast<char>('a' + zone)));
    return nodes == members ? name : absl::StrCat(name, ",", NodeList(nodes & ~members));
  }
  return NodeList(nodes);
}

}  // namespace

// One node, two of different zones, a zone, a zone and one more, or all.
RandomEpisodes::NodeSet RandomEpisodes::DrawNodes() {
  const uint64_t percent = prng_.Below(100);
  const uint64_t first = prng_.Below(kNodes);
  const uint64_t other = (first / 2 * 2 + 2 + prng_.Below(kNodes - 2)) % kNodes;
  if (percent < 30) return 1U << first;
  if (percent < 50) return 1U << first | 1U << other;
  if (percent < 80) return ZoneWith(first);
  if (percent < 92) return ZoneWith(first) | 1U << other;
  return kAllNodes;
}

Fault RandomEpisodes::DrawNodeFault(NodeSet nodes) {
  const std::string target = TargetList(nodes);
  const std::string others = NodeList(kAllNodes & ~nodes);
  const std::string delay = absl::StrCat(5 + prng_.Below(60), "ms");
  const std::string fsync = absl::StrCat(10 + prng_.Below(200), "ms");
  const std::string senders = others.empty() ? kWriter : absl::StrCat(kWriter, ",", others);
  const std::vector<Fault> faults = {
      {"kill", {target}},
      {"pause", {target}},
      {"cut", {target}},
      {"cut", {target}, {"--one-way"}},                    // nobody hears them
      {"cut", {senders, NodeList(nodes)}, {"--one-way"}},  // they hear nobody
      {"cut", {NodeList(nodes), NodeList(kAllNodes)}},     // no gossip
      {"slow", {target}, {"--net", delay, "--jitter", delay}},
      {"slow", {target}, {"--disk", fsync}},
      {"disk full", {target}},
      {"disk fail", {target}},
      {std::has_single_bit(nodes) ? "wipe" : "kill", {target}},
      {kSwapDisk, {target}},
      {power_cuts_ ? kPowerCut : "kill", {target}},
  };
  return faults[prng_.Below(faults.size())];
}

Fault RandomEpisodes::DrawWriterFault() {
  std::vector<Fault> faults = {{"kill", {kWriter}}, {"pause", {kWriter}}};
  if (HasServer(workload_)) {
    faults.insert(faults.end(), {{"kill", {kWriter}, {"--twice"}},
                                 {"kill", {kServer}},
                                 {"pause", {kServer}},
                                 {"kill", {kSupervisor}},
                                 {"pause", {kSupervisor}}});
  }
  return faults[prng_.Below(faults.size())];
}

Episode RandomEpisodes::Next() {
  const auto draw_length = [this](uint64_t least_ms, uint64_t most_ms) {
    return absl::Milliseconds(least_ms + prng_.Below((most_ms - least_ms) / 100 + 1) * 100);
  };
  is_calm_ = !is_calm_;
  if (is_calm_) return {draw_length(1'000, 3'000)};
  Episode episode{draw_length(2'000, 8'000)};
  const NodeSet nodes = DrawNodes();
  episode.faults.push_back(DrawNodeFault(nodes));
  // Pairs of faults find more than single ones do.
  const uint64_t percent = prng_.Below(100);
  const NodeSet second = 1U << prng_.Below(kNodes);
  if (percent < (HasServer(workload_) ? 45 : 25)) {
    episode.faults.push_back(DrawWriterFault());
  } else if (percent >= 75 && (nodes & second) == 0) {
    Fault fault = DrawNodeFault(second);
    if (fault.action == "wipe") fault.action = "kill";  // two faults must not cost three disks
    episode.faults.push_back(fault);
  }
  return episode;
}

}  // namespace hexad::chaos
