// Keeps the number of gossip messages at rest independent of the number of PGs and clones.
//
// A node asks its peers in rotation for a summary of the copies that it shares with them. Where a
// bucket equals its own, gossip would only report the same SCL, so the copies record that and stop
// polling. Where it differs, they gossip with that peer. Summaries also detect unreachable peers.
//
// A copy that is being written makes its bucket differ most of the time. So dormant copies and unopened
// clones react only if neither side's bucket has changed since the last response.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "quorum/base/types.h"
#include "quorum/gossip_summary.h"
#include "storage-node/core/node_messages.h"

namespace hexad::storage_node {

class Segment;
class SegmentTimelines;
class TimelineLog;

// Each peer is asked once in so many gossip rounds, unless there are more peers than that.
inline constexpr size_t kRoundsPerSummary = 15;

// Covers everything that gossip tells about a copy.
uint64_t GossipDigest(const SegmentTimelines& timelines, const TimelineLog& log);

// What the dormant copies of one segment add to a summary. Computed once for each set of them.
class DormantDigests {
 public:
  struct Copy {
    TimelineId timeline;
    size_t bucket = 0;
    uint64_t digest = 0;
  };
  const std::vector<Copy>& Of(const SegmentTimelines& timelines);

 private:
  uint64_t version_ = 0;
  std::vector<Copy> copies_;
};

class GossipSummaries {
 public:
  using Segments = std::map<PgId, std::unique_ptr<Segment>>;

  explicit GossipSummaries(const Segments& segments) : segments_(segments) {}

  // Call once per gossip round. Returns the peer to ask now; OnAnswer must follow.
  std::optional<NodeId> NextPeer();
  quorum::GossipSummary SummaryFor(const NodeId& peer) const;
  void OnAnswer(const SummaryAnswered& answered);

 private:
  const Segments& segments_;
  size_t rounds_to_skip_ = 0;
  NodeId last_peer_;
  std::set<NodeId> in_flight_;
  // This node's summary and the peer's, at its last response. Nothing after a failed call.
  std::map<NodeId, std::pair<quorum::GossipSummary, quorum::GossipSummary>> last_;
};

}  // namespace hexad::storage_node
