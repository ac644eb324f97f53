// Describes a segment's copies for the health survey (quorum/copy_report.h).
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "quorum/node_messages.h"
#include "storage-node/core/segment_timelines.h"

namespace hexad::storage_node {

// Of one segment. It visits the dormant copies only after something has changed.
class CopyReporter {
 public:
  // Sets `copies` and `unlisted_digest`.
  void Report(const SegmentTimelines& timelines, Instant now, quorum::SegmentReport& report);

 private:
  struct Digested {
    uint64_t dormant_version = 0;
    std::string active;  // the active copies' part of the digest
    uint64_t digest = 0;
  };
  std::optional<Digested> last_;  // only if no dormant copy was listed
};

quorum::CopiesPage ListCopies(const SegmentTimelines& timelines, TimelineId after, Instant now);

}  // namespace hexad::storage_node
