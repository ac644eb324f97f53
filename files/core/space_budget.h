// Decides which changes a mount accepts while the nodes' disks fill up (docs/guides/troubleshooting.md).
//
// The nodes' last report does not include what the mount has accepted since. A change is applied if
// it fits in the worst case, fails if the report alone forbids it, and otherwise waits for a report
// that includes more. So an accepted write can always be synced, and buffering causes no ENOSPC.
#pragma once

#include <cstdint>

#include "files/core/types.h"
#include "quorum/base/disk_space.h"

namespace hexad::compute::files {

// Not thread-safe.
class SpaceBudget {
 public:
  explicit SpaceBudget(bool use_reserve) : use_reserve_(use_reserve) {}

  // The volume has taken an MTR with this many bytes of pages.
  void Ordered(uint64_t bytes) { ordered_bytes_ += bytes; }
  uint64_t ordered_bytes() const { return ordered_bytes_; }
  // `ordered_before`: ordered_bytes() from before the volume was asked.
  void Update(const quorum::VolumeSpace& space, uint64_t ordered_before);

  // The last report. Preallocated bytes count against growth, unless the mount uses the reserve.
  quorum::Headroom Reported(uint64_t preallocated_bytes) const;
  // What the volume's own size limit leaves. Beyond it, a server still needs room for its log.
  quorum::Headroom WithinLimit(const Space& files, uint32_t page_size) const;
  struct Estimate {
    quorum::SpaceState reported;
    quorum::SpaceState worst_case;
  };
  // `buffered_bytes`: accepted, and not ordered yet. `request_bytes` must fit before the disks are
  // full; the later requests of a split write() are never refused, and are not counted ahead.
  Estimate EstimateFor(uint64_t request_bytes, uint64_t buffered_bytes,
                       uint64_t preallocated_bytes) const;

 private:
  bool use_reserve_;
  quorum::VolumeSpace space_;
  uint64_t ordered_bytes_ = 0;
  uint64_t reported_bytes_ = 0;  // of those, the ones that space_ accounts for
};

}  // namespace hexad::compute::files
