#include "storage-node/core/idle/gossip_summaries.h"

#include <algorithm>
#include <bitset>
#include <initializer_list>
#include <string>

#include "quorum/base/bytes.h"
#include "quorum/base/check.h"
#include "quorum/base/checksum.h"
#include "storage-node/core/idle/dormancy.h"
#include "storage-node/core/segment.h"

namespace hexad::storage_node {
namespace {

uint64_t ChecksumOfWords(std::initializer_list<uint64_t> words) {
  std::string bytes;
  bytes.reserve(words.size() * sizeof(uint64_t));
  for (const uint64_t word : words) AppendLe(bytes, word);
  return Checksum(bytes);
}

size_t BucketOf(PgId pg, TimelineId timeline) {
  return ChecksumOfWords({pg.value(), timeline.value()}) % quorum::kSummaryBuckets;
}

bool IsSharedWith(const SegmentTimelines& timelines, const NodeId& peer) {
  return timelines.serves() && timelines.config().membership.IndexOf(peer).has_value();
}

// Calls visit(timeline, bucket, digest) for each active copy that gossips.
template <class Visit>
void ForEachActiveCopy(const SegmentTimelines& timelines, Visit visit) {
  for (const auto& [id, timeline] : timelines.active()) {
    if (timeline->dropped || timeline->dropping) continue;
    visit(*timeline, BucketOf(timelines.pg(), id), GossipDigest(timelines, timeline->log));
  }
}

}  // namespace

uint64_t GossipDigest(const SegmentTimelines& timelines, const TimelineLog& log) {
  return ChecksumOfWords({timelines.pg().value(), timelines.config().membership.epoch.value(),
                          log.history_checksum(), log.scl().value(), log.vdl_heard().value(),
                          log.BranchesWholeTo().value()});
}

const std::vector<DormantDigests::Copy>& DormantDigests::Of(const SegmentTimelines& timelines) {
  if (std::exchange(version_, timelines.dormant_version()) == timelines.dormant_version())
    return copies_;
  copies_.clear();
  for (const auto& [id, timeline] : timelines) {
    if (!timeline.dormant || timeline.dropped) continue;
    copies_.push_back({id, BucketOf(timelines.pg(), id), GossipDigest(timelines, timeline.log)});
  }
  return copies_;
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
  for (const auto& [pg, segment] : segments_) {
    if (!IsSharedWith(segment->timelines(), peer)) continue;
    ForEachActiveCopy(segment->timelines(), [&](SegmentTimeline&, size_t bucket, uint64_t digest) {
      summary.buckets[bucket] += digest;
    });
    for (const DormantDigests::Copy& copy : segment->gossip().dormant_digests())
      summary.buckets[copy.bucket] += copy.digest;
  }
  return summary;
}

// Compares with the current state, so a late response cannot vouch for log that arrived meanwhile.
void GossipSummaries::OnAnswer(const SummaryAnswered& answered) {
  const NodeId& peer = answered.peer;
  INVARIANT(in_flight_.contains(peer));
  in_flight_.erase(peer);
  const quorum::GossipSummary own = SummaryFor(peer);
  INVARIANT(!answered.summary || answered.summary->buckets.size() == own.buckets.size());
  const auto last = last_.find(peer);
  std::bitset<quorum::kSummaryBuckets> stays_different;
  for (size_t i = 0; answered.summary.has_value() && i < own.buckets.size(); ++i) {
    const uint64_t theirs = answered.summary->buckets[i];
    stays_different[i] = theirs != own.buckets[i] &&
                         (last == last_.end() || (last->second.first.buckets[i] == own.buckets[i] &&
                                                  last->second.second.buckets[i] == theirs));
  }
  last_.erase(peer);
  if (answered.summary.has_value()) last_[peer] = {own, *answered.summary};
  const auto compare = [&](SegmentTimeline& timeline, size_t bucket, uint64_t digest) {
    timeline.differing_peers.erase(peer);
    if (!answered.summary.has_value()) return;
    if (answered.summary->buckets[bucket] != own.buckets[bucket]) {
      if (stays_different[bucket] || !IsUnopenedClone(timeline))
        timeline.differing_peers.insert(peer);
      return;
    }
    timeline.confirmed_digest = digest;
    Lsn& scl = timeline.peer_scl[peer];
    scl = std::max(scl, std::min(timeline.log.scl(), timeline.log.BranchesWholeTo()));
  };
  for (const auto& [pg, segment] : segments_) {
    SegmentTimelines& timelines = segment->timelines();
    if (!IsSharedWith(timelines, peer)) continue;
    ForEachActiveCopy(timelines, compare);
    if (stays_different.none()) continue;
    for (const DormantDigests::Copy& copy : segment->gossip().dormant_digests()) {
      if (stays_different[copy.bucket]) timelines.At(copy.timeline).differing_peers.insert(peer);
    }
  }
}

}  // namespace hexad::storage_node
