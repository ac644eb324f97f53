// A segment's part in the scrub (core/scrub.h): what is compared, and what may take whose place.
#pragma once

#include <optional>

#include "absl/status/statusor.h"
#include "quorum/messages.h"
#include "storage-node/core/segment_timelines.h"
#include "storage-node/log/plans.h"

namespace hexad::storage_node {

struct ScrubRange;  // core/idle/scrub_schedule.h

enum class PageVerdict : uint8_t {
  kIntact,
  kDamaged,
  kAncestorDamaged,
  kUnwritable,  // still damaged after it was rewritten
};

class SegmentScrub {
 public:
  explicit SegmentScrub(SegmentTimelines& timelines) : timelines_(timelines) {}

  // The pages that follow `after`, on the same timeline or a later one. Inherited pages are included
  // for one clone, which `round` selects.
  std::optional<ScrubRange> After(const std::optional<ScrubRange>& after, uint64_t round) const;
  // What to ask about pages of a timeline. Nothing if it is not whole, or keeps no history now.
  std::optional<quorum::ScrubAsk> Question(const ScrubRange& range) const;
  absl::StatusOr<ScrubPlan> Plan(const quorum::ScrubAsk& ask) const;
  bool MayServe(const ScrubPlan& plan) const;
  // `fill` in the place of the page's own versions. Nothing if it does not fit what is here now.
  std::optional<StoreBatch> PlanRepair(const quorum::ScrubAsk& ask, const quorum::ScrubFill& fill);
  // Damage is reported until the page is found intact, or a rebuild replaces it.
  void Record(TimelineId timeline, PageNo page, PageVerdict verdict);

 private:
  SegmentTimelines& timelines_;
};

}  // namespace hexad::storage_node
