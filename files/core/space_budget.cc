#include "files/core/space_budget.h"

#include "quorum/base/check.h"

namespace hexad::compute::files {

void SpaceBudget::Update(const quorum::VolumeSpace& space, uint64_t ordered_before) {
  INVARIANT(ordered_before <= ordered_bytes_);
  space_ = space;
  reported_bytes_ = ordered_before;
  if (use_reserve_) space_.headroom = space.headroom.UsingReserve();
}

quorum::Headroom SpaceBudget::Reported(uint64_t preallocated_bytes) const {
  quorum::Headroom headroom = space_.headroom;
  if (!use_reserve_)
    headroom.until_low = quorum::BytesAbove(headroom.until_low, preallocated_bytes);
  return headroom;
}

quorum::Headroom SpaceBudget::WithinLimit(const Space& files, uint32_t page_size) const {
  constexpr uint64_t kLeastRoomForLog = uint64_t{64} << 20;
  if (use_reserve_ || space_.max_pages == UINT64_MAX) return {};
  const uint64_t limit = space_.max_pages * page_size;
  const uint64_t used = (files.pages - files.free_pages) * page_size;
  return {quorum::BytesAbove(limit, used + files.preallocated_bytes),
          quorum::BytesAbove(limit + limit / 4 + kLeastRoomForLog, used)};
}

SpaceBudget::Estimate SpaceBudget::EstimateFor(uint64_t request_bytes, uint64_t buffered_bytes,
                                               uint64_t preallocated_bytes) const {
  const uint64_t unreported = space_.unacknowledged_bytes + ordered_bytes_ - reported_bytes_;
  quorum::Headroom headroom = Reported(preallocated_bytes);
  headroom.until_full = headroom.AfterLog(request_bytes).until_full;
  return {headroom.state(), headroom.AfterLog(unreported + buffered_bytes).state()};
}

}  // namespace hexad::compute::files
