// Joins the timelines that the nodes store with the names that point to them. This decides which data
// the repairer maintains, and which it deletes (docs/internals/repair.md).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "compute/repair/core/health.h"

namespace hexad::compute {

using SegmentsOfPg = std::map<NodeId, const quorum::SegmentReport*>;
using ReportedPgs = std::map<PgId, SegmentsOfPg>;

// Refers to its arguments, which must outlive it.
class TimelineIndex {
 public:
  TimelineIndex(const ReportedPgs& pgs, const std::optional<Catalog>& catalog);

  // A name points to it, or its volume waits for `recover` to clone it.
  // Without a catalog: no node has dropped it.
  bool IsLive(TimelineId timeline) const;
  bool HasLiveClones(TimelineId timeline) const { return inherited_.contains(timeline); }
  // False for the PGs of strays, and for a PG that a writer created but never added to its volume.
  bool IsInUse(PgId pg) const;
  // Those that the manifests show; fewer if these were not reported.
  std::vector<PgId> PgsOf(TimelineId timeline) const;
  // PgsOf is complete, and the timeline has not vanished from any of them.
  bool IsInAllItsPgs(TimelineId timeline) const;
  // Fills `dropped`, `orphans` and `vanished`.
  void ListMismatches(ClusterHealth& health) const;

 private:
  struct Timeline {
    const quorum::CopyReport* best = nullptr;  // with the longest manifest
    bool dropped_somewhere = false;
    std::set<PgId> stored_in;
  };

  bool MayBeStored(TimelineId timeline, PgId pg) const;
  void FindVanished();
  void AddUnlistedCopies(StrayTimeline& stray) const;
  std::map<TimelineId, StrayTimeline> Strays() const;

  const ReportedPgs& pgs_;
  const std::optional<Catalog>& catalog_;
  std::map<TimelineId, Timeline> timelines_;
  std::set<TimelineId> inherited_;
  std::set<std::string> vanished_;
  std::set<PgId> in_use_;
  std::set<PgId> summarized_;  // some member reported only a digest
};

}  // namespace hexad::compute
