#include "tests/sim/checkers/bytes_at_rest.h"

#include <algorithm>

#include "quorum/base/check.h"
#include "storage-node/log/chain_index.h"
#include "storage-node/log/visible_run.h"

namespace hexad::sim {
namespace {

// Where the newest backtrack began that nobody can undo any more; None() if there is none, or if a
// branch can still be read, which holds older ones too.
Lsn ExpiredBacktrack(const storage_node::SegmentDescription& copy, const quorum::PgPath& history) {
  const Lsn oldest_read = std::min({copy.pgmrpl, copy.read_hold, copy.vdl_heard});
  Lsn expired;
  for (const quorum::PathStep& step : history.path.steps()) {
    if (step.backtracked && step.first_lsn <= oldest_read) expired = step.first_lsn;
  }
  const auto is_readable = [&](const quorum::Branch& branch) {
    return branch.end.at.Next() >= expired;
  };
  return std::ranges::any_of(history.branches, is_readable) ? Lsn::None() : expired;
}

// Whether the member has dropped `parent`, and each of its clones has an image of the page at its GC
// floor. False for clones of clones.
bool HasReplaced(const RestingSegment& member, const storage_node::SegmentStore& disk,
                 TimelineId parent, PageNo page) {
  bool has_clone = false;
  for (const storage_node::SegmentDescription& copy : member.copies) {
    if (copy.timeline == parent && !copy.dropped) return false;
    if (std::ranges::count(copy.ancestors, parent) == 0) continue;
    if (copy.dropped || copy.ancestors.back() != parent) return false;
    const Lsn floor = std::min(copy.gc_floor, copy.coalesced);
    const auto visible = storage_node::RangesUpTo(member.live.at(copy.timeline).path, floor);
    const auto chain = disk.ReadVersions(copy.pg, page, visible).value();
    if (chain.empty() || chain.front().timeline != copy.timeline || !IsImage(chain.front().kind))
      return false;
    has_clone = true;
  }
  return has_clone;
}

}  // namespace

void BytesAtRestChecker::Look(const WorldView& world) {
  for (const RestingSegment& segment : at_rest_.Look(world)) {
    for (const Copy& copy : segment.copies) {
      if (!segment.live.contains(copy.timeline)) continue;
      ExpectLittleLog(segment.node, copy, world.disk(segment.node));
      ExpectNothingUndone(segment, copy, world.disk(segment.node));
    }
    if (std::ranges::none_of(segment.copies, &Copy::dropped)) continue;
    const std::vector<RestingSegment> members = at_rest_.Members(segment.copies.front().pg);
    for (const Copy& copy : segment.copies) {
      if (copy.dropped && members.size() == copies_) ExpectNothingUnread(members, copy, world);
    }
  }
}

void BytesAtRestChecker::ExpectNothingUnread(const std::vector<RestingSegment>& members,
                                             const Copy& parent, const WorldView& world) {
  for (const RestingSegment& segment : members) {
    const auto check = [&](PageNo page, const storage_node::VersionInfo& version) {
      const auto has_replaced = [&](const RestingSegment& member) {
        return HasReplaced(member, world.disk(member.node), parent.timeline, page);
      };
      Expect(version.bytes <= 1 || page == storage_node::kChainPage ||
                 !std::ranges::all_of(members, has_replaced),
             "n", segment.node + 1, " keeps page ", page.value(), " of the dropped timeline ",
             absl::Hex(parent.timeline.value()), ", which every clone has replaced");
      return true;
    };
    INVARIANT(world.disk(segment.node).ScanKeys(parent.pg, parent.timeline, check).ok());
  }
}

// Only a live writer's timeline is sure to have a write quorum that reports its SCLs.
void BytesAtRestChecker::ExpectLittleLog(NodeIndex node, const Copy& copy,
                                         const storage_node::SegmentStore& disk) {
  if (copy.is_followed || copy.read_hold.IsNone() || copy.timeline != kVolume) return;
  uint64_t pages = 0;
  const auto add_version = [&](PageNo /*page*/, const storage_node::VersionInfo& version) {
    pages += version.bytes;
    return true;
  };
  INVARIANT(disk.ScanKeys(copy.pg, copy.timeline, add_version).ok());
  uint64_t log = 0;
  const auto add_boxcar = [&](Lsn first, const BytesRef& bytes) {
    if (first <= std::min(copy.coalesced, copy.scl)) log += bytes.size();
    return true;
  };
  INVARIANT(disk.ScanLog(copy.pg, copy.timeline, Lsn::First(), add_boxcar).ok());
  Expect(log <= pages + spare_log_bytes_, "n", node + 1, " keeps ", log,
         " bytes of coalesced log for ", pages, " bytes of pages in PG ", copy.pg.value());
}

void BytesAtRestChecker::ExpectNothingUndone(const RestingSegment& segment, const Copy& copy,
                                             const storage_node::SegmentStore& disk) {
  const Lsn expired = ExpiredBacktrack(copy, segment.live.at(copy.timeline));
  uint64_t undone = 0;
  const auto add = [&](PageNo /*page*/, const storage_node::VersionInfo& version) {
    const auto sees = [&](const auto& live) {
      return live.second.path.Visible(copy.timeline, version.lsn);
    };
    if (version.lsn < expired && std::ranges::none_of(segment.live, sees)) undone += version.bytes;
    return true;
  };
  INVARIANT(disk.ScanKeys(copy.pg, copy.timeline, add).ok());
  Expect(undone == 0, "n", segment.node + 1, " keeps ", undone, " bytes of timeline ",
         absl::Hex(copy.timeline.value()), " in PG ", copy.pg.value(),
         " that were undone before LSN ", expired.value(), "; its GC floor is ",
         copy.gc_floor.value());
}

}  // namespace hexad::sim
