// Finds the pages of dropped timelines that no clone reads any more (docs/internals/forks.md, "Freeing inherited
// pages"). Members build page images at different LSNs and copy versions from each other, so a page
// may be freed only if no member's clones read it.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <vector>

#include "quorum/fill_messages.h"
#include "storage-node/core/fill_share.h"
#include "storage-node/core/segment_outlet.h"
#include "storage-node/core/segment_timelines.h"

namespace hexad::storage_node {

// What this member's clones do not read, as of their last sweeps. No set is empty.
quorum::UnreadPages FindUnreadPages(const SegmentTimelines& timelines);

// Asks every peer for its FindUnreadPages, and sets SegmentTimeline::freeable to what all agree on.
class UnreadPagesPoll {
 public:
  explicit UnreadPagesPoll(SegmentTimelines& timelines) : timelines_(timelines) {}

  // Starts a poll if one is due, and abandons the last one.
  void Advance(Instant now, Duration sweep_period, FillShare& share, SegmentOutlet& out);
  void Answered(uint64_t question, const quorum::FillPart& part);

 private:
  struct Poll {
    MembershipEpoch epoch;
    quorum::UnreadPages agreed;  // by this member and all that have responded
    std::set<uint64_t> waiting = {};
  };

  // Changes whenever the result of FindUnreadPages may; 0 if that is empty.
  uint64_t Fingerprint();
  bool IsFreeable(const quorum::UnreadPages& unread) const;

  SegmentTimelines& timelines_;
  uint64_t fingerprint_ = 0;
  uint64_t none_at_version_ = 0;  // the last dormant_version at which no copy had replaced pages
  Instant due_ = Instant::Never();
  int repeats_ = 0;  // polls since the fingerprint changed; the delay doubles with each
  std::optional<Poll> poll_;
};

}  // namespace hexad::storage_node
