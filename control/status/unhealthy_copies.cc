#include "control/status/unhealthy_copies.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <utility>

#include "compute/repair/core/tolerance.h"

namespace hexad::control {
namespace {

using CopiesByNode = std::map<std::tuple<std::string, std::string, TimelineId>, UnhealthyCopy>;

void AddRebuild(const quorum::FillProgress& rebuild, UnhealthyCopy& copy) {
  if (rebuild.pages == 0 && rebuild.bytes == 0 && rebuild.trouble.empty()) return;
  if (copy.rebuild && !copy.rebuild->trouble.empty()) return;
  const uint64_t done = rebuild.pages - std::min(rebuild.pages, rebuild.pages_left);
  const uint64_t percent = 100 * done / std::max<uint64_t>(rebuild.pages, 1);
  copy.rebuild = FillPicture{.percent = static_cast<int>(std::min<uint64_t>(percent, 99)),
                             .trouble = rebuild.trouble};
}

void AddCopiesIn(const compute::PgHealth& pg, TimelineId timeline, const std::string& volume,
                 CopiesByNode& copies) {
  for (size_t i = 0; i < pg.members.size(); ++i) {
    const compute::MemberHealth& member = pg.members[i];
    const CopyState state = member.StateOf(timeline);
    if (state == CopyState::kHealthy || state == CopyState::kAbsent) continue;
    const std::string& node = pg.membership.members[i].node.value();
    UnhealthyCopy& copy = copies[{node, volume, timeline}];
    copy.node = node;
    copy.volume = volume;
    copy.timeline = timeline.value();
    copy.state = std::max(copy.state, state);
    ++copy.pgs;
    const auto fault = member.faults.find(timeline);
    if (fault == member.faults.end()) continue;
    copy.permanent = copy.permanent || fault->second.damage == quorum::CopyDamage::kPermanent;
    copy.log_end = std::max(copy.log_end, fault->second.log_end.value());
    AddRebuild(member.rebuild, copy);
  }
}

}  // namespace

std::vector<UnhealthyCopy> ListUnhealthyCopies(const ClusterStatus& cluster) {
  CopiesByNode copies;
  std::set<TimelineId> listed = {TimelineId()};
  for (const VolumePicture& volume : cluster.volumes) {
    listed.emplace(volume.timeline);
    for (const PgPicture& pg : volume.pgs) {
      const compute::PgHealth* health = compute::FindPg(cluster.health, pg.membership.pg);
      if (health != nullptr) AddCopiesIn(*health, TimelineId(volume.timeline), volume.name, copies);
    }
  }
  for (const compute::PgHealth& pg : cluster.health.pgs) {
    for (const TimelineId timeline : compute::TimelinesToCount(pg)) {
      if (!listed.contains(timeline)) AddCopiesIn(pg, timeline, "", copies);
    }
  }
  std::vector<UnhealthyCopy> list;
  list.reserve(copies.size());
  for (auto& [key, copy] : copies) list.push_back(std::move(copy));
  return list;
}

}  // namespace hexad::control
