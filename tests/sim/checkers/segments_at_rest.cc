#include "tests/sim/checkers/segments_at_rest.h"

#include <algorithm>

#include "quorum/base/check.h"
#include "storage-node/log/meta_keys.h"

namespace hexad::sim {
namespace {

using storage_node::SegmentDescription;

std::string StateOf(const std::vector<SegmentDescription>& copies) {
  std::string state;
  for (const SegmentDescription& copy : copies) {
    absl::StrAppend(&state, copy.timeline.value(), copy.dropped ? "-" : "+", copy.begun.number, " ",
                    copy.gc_floor.value(), " ", copy.coalesced.value(), " ",
                    std::min(copy.pgmrpl, copy.read_hold).value(), " ",
                    copy.membership_epoch.value(), copy.is_followed ? "f;" : ";");
  }
  return state;
}

void ReadHistories(const storage_node::SegmentStore& disk, RestingSegment& segment) {
  for (const SegmentDescription& copy : segment.copies) {
    if (copy.dropped) continue;
    const auto add = [&](std::string_view /*key*/, std::string_view value) {
      segment.live[copy.timeline] = storage_node::DecodePath(value).value();
    };
    INVARIANT(disk.ScanMeta(storage_node::PathKey(copy.pg, copy.timeline), add).ok());
  }
}

}  // namespace

void SegmentsAtRest::See(const Event& event) {
  if (const auto* healed = std::get_if<Healed>(&event)) healed_ = healed->everywhere;
}

std::vector<RestingSegment> SegmentsAtRest::Look(const WorldView& world) {
  std::vector<RestingSegment> resting;
  for (NodeIndex node = 0; healed_ && node < world.nodes(); ++node) {
    if (world.core(node) == nullptr || world.harmed(node)) {
      std::erase_if(segments_, [&](const auto& entry) { return entry.first.first == node; });
      continue;
    }
    std::map<PgId, std::vector<SegmentDescription>> by_pg;
    for (const auto& copy : world.core(node)->Describe(world.now())) by_pg[copy.pg].push_back(copy);
    std::erase_if(segments_, [&](const auto& entry) {
      return entry.first.first == node && !by_pg.contains(entry.first.second);
    });
    for (auto& [pg, copies] : by_pg) {
      const std::string state = StateOf(copies);
      Unchanged& segment = segments_[{node, pg}];
      if (segment.state != state || std::ranges::any_of(copies, &SegmentDescription::is_copied)) {
        segment = {state, world.now() + rest_};
      }
      if (world.now() < segment.check_at) continue;
      segment.check_at = Instant::Never();
      resting.push_back({node, std::move(copies), {}});
      ReadHistories(world.disk(node), resting.back());
      segment.resting = resting.back();
    }
  }
  return resting;
}

std::vector<RestingSegment> SegmentsAtRest::Members(PgId pg) const {
  std::vector<RestingSegment> members;
  for (const auto& [place, segment] : segments_) {
    if (place.second == pg && segment.resting.has_value()) members.push_back(*segment.resting);
  }
  return members;
}

}  // namespace hexad::sim
