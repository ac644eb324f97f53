#include "storage-node/core/rebuild/snapshot.h"

#include <algorithm>
#include <utility>

#include "storage-node/core/segment_clones.h"

namespace hexad::storage_node {
namespace {

using quorum::Inherited;

void AddInheritedFrom(TimelineId ancestor, const quorum::PgPath& clone,
                      std::vector<Inherited>& all) {
  if (!clone.path.Crosses(ancestor)) return;
  for (Inherited& from : quorum::InheritedBy(clone)) {
    if (from.timeline() == ancestor) AddOnce(std::move(from), all);
  }
}

// The head, and the branches that have not expired at `floor`.
std::vector<Inherited> OwnHistories(const quorum::PgPath& begun, Lsn floor) {
  std::vector<Inherited> histories = {Inherited{begun, {Lsn::Max(), Lsn::Max()}}};
  for (const quorum::Branch& branch : begun.branches) {
    if (branch.end.at >= floor) histories.push_back({quorum::PgPath::Of(branch), branch.end});
  }
  return histories;
}

// A peer's coalescer keeps only the histories that the peer knows.
struct SnapshotSource {
  const Holder* holder = nullptr;
  TimelineLog log;

  bool Keeps(const Inherited& clone) const { return log.Keeps(clone); }
  bool KeepsAll(const std::vector<Inherited>& clones) const {
    return std::ranges::all_of(clones, [&](const Inherited& clone) { return Keeps(clone); });
  }
};

// Holders whose page store is on the wanted history, most coalesced first.
std::vector<SnapshotSource> SourcesOf(const WantedTimeline& wanted, const Survey& survey) {
  std::vector<SnapshotSource> sources;
  for (const Holder& holder : wanted.holders) {
    const quorum::PgPath& begun = holder.told.begun;
    if (!wanted.dropped && begun.path.epoch() < wanted.path.path.epoch() &&
        !TimelineLog(wanted.id, begun, holder.mark).CanAdopt(wanted.path)) {
      continue;
    }
    sources.push_back({&holder, wanted.clones.empty() ? TimelineLog(wanted.id, begun, holder.mark)
                                                      : survey.LogOf(holder)});
  }
  return sources;
}

// A copy that cannot adopt the wanted history may have coalesced records outside it. They are
// obsolete only if no volume recovery can return to the copy's epoch.
bool IsSupersededBy(const WantedTimeline& wanted, const TimelineLog& log,
                    const quorum::Membership& membership) {
  const quorum::Path& path = wanted.path.path;
  if (wanted.dropped || log.CanAdopt(wanted.path) || path.Visible(wanted.id, log.coalesced())) {
    return true;
  }
  quorum::MemberSet begun;
  for (const Holder& holder : wanted.holders) {
    if (holder.told.begun.path.epoch() == path.epoch()) begun.Add(holder.member);
  }
  const auto has_committed = [&](const quorum::PathStep& step) {
    return step.timeline == wanted.id && step.epoch > log.begun().path.epoch() &&
           step.first_lsn <= std::min(step.last_lsn, wanted.vdl);
  };
  return membership.Quorums().write.SatisfiedBy(begun) ||
         std::ranges::any_of(path.steps(), has_committed);
}

// The last record at or below `coalesced` that one of these histories sees.
Lsn LastCoalesced(const std::vector<Inherited>& histories, Lsn coalesced) {
  Lsn last;
  for (const Inherited& kept : histories) {
    last = std::max(last, std::min(StoredTail(kept.history.path, coalesced), kept.end.tail));
  }
  return last;
}

}  // namespace

std::vector<Inherited> InheritedHere(const SegmentTimelines& here, TimelineId ancestor) {
  std::vector<Inherited> all;
  for (const auto& [id, timeline] : here) {
    if (!timeline.dropped) AddInheritedFrom(ancestor, timeline.log.begun(), all);
  }
  return all;
}

absl::StatusOr<SnapshotPlan> PlanSnapshot(const WantedTimeline& wanted, const Survey& survey,
                                          const SegmentTimelines& here, size_t attempt) {
  const SegmentTimeline* own = here.Find(wanted.id);
  if (own != nullptr && !IsSupersededBy(wanted, own->log, here.config().membership)) {
    return absl::UnavailableError("its history differs from that of an unfinished volume recovery");
  }
  const std::vector<Inherited> local = InheritedHere(here, wanted.id);
  std::vector<SnapshotSource> sources = SourcesOf(wanted, survey);
  std::erase_if(sources, [&](const SnapshotSource& source) { return !source.KeepsAll(local); });
  if (sources.empty()) {
    return absl::UnavailableError("no reachable peer has its history and all its local clones");
  }
  SnapshotPlan plan;
  for (const SnapshotSource& source : sources) {
    std::vector<Inherited> kept = wanted.clones;
    std::erase_if(kept, [&](const Inherited& clone) { return !source.Keeps(clone); });
    if (kept.size() > plan.clones.size()) plan.clones = std::move(kept);
  }
  std::erase_if(sources,
                [&](const SnapshotSource& source) { return !source.KeepsAll(plan.clones); });
  // A member that was away as well has an old snapshot, whose log is gone too.
  const Holder& best = *sources.front().holder;
  const Lsn recent = wanted.dropped ? Lsn::None() : std::min(best.mark.up_to, best.told.scl);
  const auto lagging = std::ranges::stable_partition(
      sources, [&](const SnapshotSource& source) { return source.holder->told.scl >= recent; });
  // Each survey may order the sources differently, and retries must reach all of them.
  const auto member_of = [](const SnapshotSource& source) { return source.holder->member; };
  if (attempt > 0) std::ranges::sort(sources.begin(), lagging.begin(), {}, member_of);
  std::swap(sources.front(), sources[attempt % (sources.size() - lagging.size())]);
  plan.mark = sources.front().holder->mark;
  plan.needed = plan.mark.gc_floor;  // it is above the mark while the source coalesces
  if (wanted.dropped) plan.needed = LastCoalesced(plan.clones, plan.needed);
  for (const SnapshotSource& source : sources) {
    plan.sources.push_back(source.holder->node);
    const Lsn floor = source.holder->mark.gc_floor;
    if (floor <= plan.mark.up_to) plan.mark.gc_floor = std::max(plan.mark.gc_floor, floor);
  }
  if (own == nullptr) return plan;
  const TimelineLog& log = own->log;
  plan.mark.gc_floor = std::max(plan.mark.gc_floor, log.gc_floor());
  plan.mark.pages_seen = std::max(plan.mark.pages_seen, log.pages_seen());
  plan.needed = std::max(plan.needed, LastCoalesced(local, log.coalesced()));
  if (wanted.dropped) return plan;
  plan.needed = std::max(
      plan.needed, LastCoalesced(OwnHistories(wanted.path, plan.mark.gc_floor), log.coalesced()));
  return plan;
}

}  // namespace hexad::storage_node
