// Chooses the forks at which a range of copied pages is compared with a second peer. The head's
// digests do not cover the versions that only clones read. Each fork costs another pass over the
// pages, so their number is limited; the scrub compares the others.
#pragma once

#include <algorithm>
#include <vector>

#include "quorum/fill_messages.h"
#include "storage-node/core/segment_timelines.h"
#include "storage-node/log/kept_forks.h"

namespace hexad::storage_node {

// Adds the first fork after each of the part's versions, if the floor has passed that fork.
inline void SampleForks(const SegmentTimeline& timeline, const quorum::FillPart& part,
                        std::vector<quorum::ForkPoint>& sample) {
  const std::vector<quorum::ForkPoint> forks = ForksOf(timeline.log);
  for (const quorum::FilledVersion& filled : part.versions) {
    if (sample.size() == quorum::kMaxDigestForks) return;
    const auto fork =
        std::ranges::lower_bound(forks, filled.version.lsn, {}, &quorum::ForkPoint::at);
    if (fork == forks.end() || fork->tail > timeline.log.coalesced()) continue;
    const bool passed = timeline.dropped || fork->at < timeline.log.gc_floor();
    if (passed && std::ranges::count(sample, *fork) == 0) sample.push_back(*fork);
  }
}

}  // namespace hexad::storage_node
