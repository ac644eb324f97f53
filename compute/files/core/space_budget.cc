#include "compute/files/core/space_budget.h"

#include "quorum/base/check.h"

namespace hexad::compute::files {

void SpaceBudget::Update(const quorum::VolumeSpace& space, uint64_t ordered_before) {
  INVARIANT(ordered_before <= ordered_bytes_);
  space_ = space;
  reported_bytes_ = ordered_before;
  quorum::Headroom& headroom = space_.headroom;
  if (use_reserve_) headroom.until_low = headroom.until_full = headroom.with_reserve;
}

quorum::Headroom SpaceBudget::WorstCase(uint64_t buffered_bytes) const {
  const uint64_t unreported = space_.unacknowledged_bytes + ordered_bytes_ - reported_bytes_;
  return space_.headroom.AfterLog(unreported + buffered_bytes);
}

}  // namespace hexad::compute::files
