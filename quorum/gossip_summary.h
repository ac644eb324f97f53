// A fixed-size digest of all the copies that two nodes share (docs/internals/protocol.md, "Gossip").
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

namespace hexad::quorum {

inline constexpr size_t kSummaryBuckets = 256;

// A copy's PG and timeline select its bucket, which holds the sum of its copies' digests.
struct GossipSummary {
  std::vector<uint64_t> buckets = std::vector<uint64_t>(kSummaryBuckets);
};

}  // namespace hexad::quorum
