#include "tests/sim/checkers/space.h"

#include <algorithm>

#include "quorum/base/check.h"
#include "storage-node/log/visible_run.h"

namespace hexad::sim {

void SpaceChecker::Look(const WorldView& world) {
  for (const RestingSegment& segment : at_rest_.Look(world)) {
    ExpectSwept(segment, world.disk(segment.node));
  }
}

void SpaceChecker::ExpectSwept(const RestingSegment& segment,
                               const storage_node::SegmentStore& disk) {
  for (const auto& copy : segment.copies) {
    const Lsn floor = std::min(copy.gc_floor, copy.coalesced);
    const auto check = [&](PageNo page, const storage_node::VersionInfo& version) {
      const auto reads = [&](const auto& live) {
        auto ranges = storage_node::RangesUpTo(live.second.path, floor);
        std::erase_if(ranges, [&](const auto& range) { return range.timeline != copy.timeline; });
        const auto chain = disk.ReadVersions(copy.pg, page, ranges).value();
        return std::ranges::count(chain, version.lsn, &storage_node::PageVersion::lsn) > 0;
      };
      Expect(version.lsn > floor || std::ranges::any_of(segment.live, reads), "n", segment.node + 1,
             " keeps LSN ", version.lsn.value(), " of page ", page.value(), ", timeline ",
             absl::Hex(copy.timeline.value()), ", which nobody reads; its GC floor is ",
             floor.value());
      return true;
    };
    INVARIANT(disk.ScanKeys(copy.pg, copy.timeline, check).ok());
  }
}

}  // namespace hexad::sim
