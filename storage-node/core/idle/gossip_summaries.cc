#include "storage-node/core/idle/gossip_summaries.h"

#include <algorithm>
#include <initializer_list>
#include <string>

#include "quorum/base/bytes.h"
#include "quorum/base/check.h"
#include "quorum/base/checksum.h"
#include "storage-node/core/segment.h"

namespace hexad::storage_node {
namespace {

uint64_t ChecksumOfWords(std::initializer_list<uint64_t> words) {
  std::string bytes;
  bytes.reserve(words.size() * sizeof(uint64_t));
  for (const uint64_t word : words) AppendLe(bytes, word);
  return Checksum(bytes);
}

// Calls visit(timeline, bucket, digest) for each copy that gossips in a PG of which `peer` is a member.
template <class Visit>
void ForEachSharedCopy(const GossipSummaries::Segments& segments, const NodeId& peer, Visit visit) {
  for (const auto& [pg, segment] : segments) {
    SegmentTimelines& timelines = segment->timelines();
    if (!timelines.serves() || !timelines.config().membership.IndexOf(peer).has_value()) continue;
    for (auto& [id, timeline] : timelines) {
      if (timeline.dropped || timeline.dropping) continue;
      const size_t bucket = ChecksumOfWords({pg.value(), id.value()}) % quorum::kSummaryBuckets;
      visit(timeline, bucket, GossipDigest(timelines, timeline.log));
    }
  }
}

}  // namespace

uint64_t GossipDigest(const SegmentTimelines& timelines, const TimelineLog& log) {
  return ChecksumOfWords({timelines.pg().value(), timelines.config().membership.epoch.value(),
                          log.history_checksum(), log.scl().value(), log.vdl_heard().value(),
                          log.BranchesWholeTo().value()});
}

std::optional<NodeId> GossipSummaries::NextPeer() {
  if (rounds_to_skip_ > 0) {
    --rounds_to_skip_;
    return std::nullopt;
  }
  std::set<NodeId> peers;
  for (const auto& [pg, segment] : segments_) {
    const SegmentTimelines& timelines = segment->timelines();
    if (!timelines.serves()) continue;
    for (const quorum::Member& member : timelines.config().membership.members) {
      if (member.node != timelines.self()) peers.insert(member.node);
    }
  }
  if (peers.empty()) return std::nullopt;
  rounds_to_skip_ = std::max<size_t>(kRoundsPerSummary / peers.size(), 1) - 1;
  const auto next = peers.upper_bound(last_peer_);
  last_peer_ = next == peers.end() ? *peers.begin() : *next;
  if (!in_flight_.insert(last_peer_).second) return std::nullopt;
  return last_peer_;
}

quorum::GossipSummary GossipSummaries::SummaryFor(const NodeId& peer) const {
  quorum::GossipSummary summary;
  ForEachSharedCopy(segments_, peer, [&](SegmentTimeline&, size_t bucket, uint64_t digest) {
    summary.buckets[bucket] += digest;
  });
  return summary;
}

// Compares with the current state, so a late response cannot vouch for log that arrived meanwhile.
void GossipSummaries::OnAnswer(const SummaryAnswered& answered) {
  const NodeId& peer = answered.peer;
  INVARIANT(in_flight_.contains(peer));
  in_flight_.erase(peer);
  const quorum::GossipSummary own = SummaryFor(peer);
  INVARIANT(!answered.summary || answered.summary->buckets.size() == own.buckets.size());
  const auto compare = [&](SegmentTimeline& timeline, size_t bucket, uint64_t digest) {
    timeline.differing_peers.erase(peer);
    if (!answered.summary.has_value()) return;
    if (answered.summary->buckets[bucket] != own.buckets[bucket]) {
      timeline.differing_peers.insert(peer);
      return;
    }
    timeline.confirmed_digest = digest;
    Lsn& scl = timeline.peer_scl[peer];
    scl = std::max(scl, std::min(timeline.log.scl(), timeline.log.BranchesWholeTo()));
  };
  ForEachSharedCopy(segments_, peer, compare);
}

}  // namespace hexad::storage_node
