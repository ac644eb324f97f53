#include "tests/sim/checkers/space.h"

#include <algorithm>

#include "quorum/base/check.h"
#include "storage-node/log/meta_keys.h"
#include "storage-node/log/visible_run.h"

namespace hexad::sim {

void SpaceChecker::See(const Event& event) {
  if (const auto* healed = std::get_if<Healed>(&event)) healed_ = healed->everywhere;
}

void SpaceChecker::Look(const WorldView& world) {
  int harmed = 0;
  for (NodeIndex node = 0; node < world.nodes(); ++node) harmed += world.harmed(node) ? 1 : 0;
  // After two disks are lost, the run may rebuild clones.
  if (!healed_ || harmed >= 2) return;
  for (NodeIndex node = 0; node < world.nodes(); ++node) {
    if (world.core(node) == nullptr || world.harmed(node)) continue;
    std::map<PgId, Copies> by_pg;
    for (const auto& copy : world.core(node)->Describe(world.now())) by_pg[copy.pg].push_back(copy);
    for (const auto& [pg, copies] : by_pg) {
      std::string state;
      for (const auto& copy : copies) {
        absl::StrAppend(&state, copy.timeline.value(), copy.dropped ? "-" : "+", copy.begun.number,
                        " ", copy.gc_floor.value(), " ", copy.coalesced.value(), ";");
      }
      Unchanged& segment = segments_[{node, pg}];
      if (segment.state != state) segment = {state, world.now() + kSpaceRest};
      if (world.now() < segment.check_at) continue;
      segment.check_at = Instant::Never();
      ExpectSwept(node, world.disk(node), copies);
    }
  }
}

void SpaceChecker::ExpectSwept(NodeIndex node, const storage_node::SegmentStore& disk,
                               const Copies& copies) {
  std::vector<quorum::Path> live;
  const auto add = [&](std::string_view /*key*/, std::string_view value) {
    live.push_back(storage_node::DecodePath(value).value().path);
  };
  for (const auto& copy : copies) {
    if (!copy.dropped)
      INVARIANT(disk.ScanMeta(storage_node::PathKey(copy.pg, copy.timeline), add).ok());
  }
  for (const auto& copy : copies) {
    const Lsn floor = std::min(copy.gc_floor, copy.coalesced);
    const auto check = [&](PageNo page, const storage_node::VersionInfo& version) {
      const auto reads = [&](const quorum::Path& path) {
        auto ranges = storage_node::RangesUpTo(path, floor);
        std::erase_if(ranges, [&](const auto& range) { return range.timeline != copy.timeline; });
        const auto chain = disk.ReadVersions(copy.pg, page, ranges).value();
        return std::ranges::count(chain, version.lsn, &storage_node::PageVersion::lsn) > 0;
      };
      Expect(version.lsn > floor || std::ranges::any_of(live, reads), "n", node + 1, " keeps LSN ",
             version.lsn.value(), " of page ", page.value(), ", timeline ",
             absl::Hex(copy.timeline.value()), ", which nobody reads; its GC floor is ",
             floor.value());
      return true;
    };
    INVARIANT(disk.ScanKeys(copy.pg, copy.timeline, check).ok());
  }
}

}  // namespace hexad::sim
