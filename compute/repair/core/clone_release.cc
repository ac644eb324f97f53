#include "compute/repair/core/clone_release.h"

#include <algorithm>
#include <utility>

#include "quorum/base/check.h"

namespace hexad::compute {
namespace {

// The same members for all clones: a rebuild copies the parent from one member, with every fork.
bool QuorumStoresAllTimelines(const PgHealth& pg) {
  return pg.membership.Quorums().CanWrite(pg.readable);
}

bool MayRelease(TimelineId clone, const TimelineIndex& timelines, const ClusterHealth& health) {
  if (!timelines.IsLive(clone) || !timelines.IsInAllItsPgs(clone)) return false;
  return std::ranges::all_of(timelines.PgsOf(clone), [&](PgId id) {
    const auto pg = std::ranges::lower_bound(health.pgs, id, {},
                                             [](const PgHealth& one) { return one.membership.pg; });
    return pg != health.pgs.end() && pg->membership.pg == id && QuorumStoresAllTimelines(*pg);
  });
}

}  // namespace

void FindReleasableClones(const ReportedPgs& reported, const TimelineIndex& timelines,
                          ClusterHealth& health) {
  for (PgHealth& pg : health.pgs) {
    for (size_t i = 0; i < pg.members.size(); ++i) {
      if (!pg.whole.Has(static_cast<int>(i))) continue;
      const NodeId& node = pg.membership.members[i].node;
      for (const quorum::CopyReport& copy : reported.at(pg.membership.pg).at(node)->copies) {
        if (!copy.unreleased || !MayRelease(copy.timeline, timelines, health)) continue;
        pg.members[i].releasable.push_back(copy.timeline);
      }
    }
  }
}

std::vector<InstallStep> PlanReleases(ClusterId cluster, const ClusterHealth& health,
                                      const std::set<TimelineId>& named_earlier) {
  std::vector<InstallStep> steps;
  for (const PgHealth& pg : health.pgs) {
    for (size_t i = 0; i < pg.members.size(); ++i) {
      std::vector<TimelineId> clones = pg.members[i].releasable;
      std::erase_if(clones, [&](TimelineId clone) { return !named_earlier.contains(clone); });
      if (clones.empty()) continue;
      INVARIANT(pg.whole.Has(static_cast<int>(i)));
      steps.push_back({pg.membership.members[i].node, {cluster, pg.membership, pg.shape}});
      steps.back().order.release = std::move(clones);
    }
  }
  return steps;
}

}  // namespace hexad::compute
