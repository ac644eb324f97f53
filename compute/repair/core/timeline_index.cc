#include "compute/repair/core/timeline_index.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "quorum/base/check.h"

namespace hexad::compute {
namespace {

template <class Visit>
void ForEachCopy(const ReportedPgs& pgs, const Visit& visit) {
  for (const auto& [pg, segments] : pgs) {
    for (const auto& [node, segment] : segments) {
      for (const quorum::CopyReport& copy : segment->copies) visit(pg, node, copy);
    }
  }
}

}  // namespace

TimelineIndex::TimelineIndex(const ReportedPgs& pgs, const std::optional<Catalog>& catalog)
    : pgs_(pgs), catalog_(catalog) {
  for (const auto& [pg, segments] : pgs) {
    const auto summarizes = [](const auto& at) { return at.second->HasUnlistedCopies(); };
    if (std::ranges::any_of(segments, summarizes)) summarized_.insert(pg);
  }
  ForEachCopy(pgs, [this](PgId pg, const NodeId&, const quorum::CopyReport& copy) {
    const auto rank = [](const quorum::CopyReport& of) {
      return std::tuple(of.pg_count, !of.name.empty(), of.parent, of.begun);
    };
    Timeline& timeline = timelines_[copy.timeline];
    if (timeline.best == nullptr || rank(copy) > rank(*timeline.best)) timeline.best = &copy;
    timeline.dropped_somewhere = timeline.dropped_somewhere || copy.dropped;
    if (!copy.dropped) timeline.stored_in.insert(pg);
  });
  if (catalog.has_value()) FindVanished();
  ForEachCopy(pgs, [this](PgId pg, const NodeId&, const quorum::CopyReport& copy) {
    if (!IsLive(copy.timeline)) return;
    in_use_.insert(copy.own_pgs.begin(), copy.own_pgs.end());
    const bool has_data = copy.parent != TimelineId() || !copy.log_end.IsNone();
    if (has_data || timelines_.at(copy.timeline).best->pg_count == 0) in_use_.insert(pg);
    auto ancestor = timelines_.find(copy.parent);
    while (ancestor != timelines_.end() && inherited_.insert(ancestor->first).second) {
      ancestor = timelines_.find(ancestor->second.best->parent);
    }
  });
  if (!catalog.has_value()) return;
  for (const auto& [id, volume] : catalog->named) in_use_.insert(volume.first_pg);
}

bool TimelineIndex::IsLive(TimelineId timeline) const {
  const Timeline& stored = timelines_.at(timeline);
  if (!catalog_.has_value()) return !stored.dropped_somewhere;
  if (catalog_->named.contains(timeline)) return true;
  return vanished_.contains(stored.best->name) && !stored.dropped_somewhere &&
         !catalog_->dropped.contains(timeline);
}

bool TimelineIndex::IsInUse(PgId pg) const {
  return in_use_.contains(pg) || summarized_.contains(pg);
}

std::vector<PgId> TimelineIndex::PgsOf(TimelineId timeline) const {
  std::vector<PgId> pgs;
  size_t wanted = SIZE_MAX;  // the PGs before this position are still to be found
  auto at = timelines_.find(timeline);
  // The depth is bounded because reports are outside input, and could form a cycle.
  for (size_t depth = 0; at != timelines_.end() && depth < timelines_.size(); ++depth) {
    const quorum::CopyReport& copy = *at->second.best;
    INVARIANT(copy.own_pgs.size() <= copy.pg_count);
    const size_t inherited = copy.pg_count - copy.own_pgs.size();
    for (size_t i = inherited; i < std::min<size_t>(wanted, copy.pg_count); ++i) {
      pgs.push_back(copy.own_pgs[i - inherited]);
    }
    wanted = std::min(wanted, inherited);
    at = timelines_.find(copy.parent);
  }
  return pgs;
}

bool TimelineIndex::MayBeStored(TimelineId timeline, PgId pg) const {
  if (summarized_.contains(pg)) return true;
  const auto found = timelines_.find(timeline);
  return found != timelines_.end() && found->second.stored_in.contains(pg);
}

bool TimelineIndex::IsInAllItsPgs(TimelineId timeline) const {
  const std::vector<PgId> pgs = PgsOf(timeline);
  return !pgs.empty() && pgs.size() == timelines_.at(timeline).best->pg_count &&
         std::ranges::all_of(pgs, [&](PgId pg) { return MayBeStored(timeline, pg); });
}

void TimelineIndex::FindVanished() {
  for (const auto& named : catalog_->named) {
    const auto is_stored = [&](PgId pg) { return MayBeStored(named.first, pg); };
    if (!is_stored(named.second.first_pg) || !std::ranges::all_of(PgsOf(named.first), is_stored)) {
      vanished_.insert(named.second.name);
    }
  }
}

// Digests hide copies, and so do unfinished rebuilds. They must go together with the listed ones,
// because no later survey would find them.
void TimelineIndex::AddUnlistedCopies(StrayTimeline& stray) const {
  std::set<PgId> pgs = timelines_.at(stray.timeline).stored_in;
  for (const PgId pg : PgsOf(stray.timeline)) {
    if (pgs_.contains(pg)) pgs.insert(pg);
  }
  for (const PgId pg : pgs) {
    for (const auto& [node, segment] : pgs_.at(pg)) {
      const bool hides = segment->HasUnlistedCopies() || segment->fill.has_value() ||
                         !segment->rebuild.trouble.empty();
      if (hides &&
          std::ranges::count(segment->copies, stray.timeline, &quorum::CopyReport::timeline) == 0) {
        stray.copies[node].push_back(pg);
      }
    }
  }
}

std::map<TimelineId, StrayTimeline> TimelineIndex::Strays() const {
  std::map<TimelineId, StrayTimeline> strays;
  ForEachCopy(pgs_, [&](PgId pg, const NodeId& node, const quorum::CopyReport& copy) {
    if (copy.dropped || IsLive(copy.timeline)) return;
    strays[copy.timeline].copies[node].push_back(pg);
  });
  for (auto& [id, stray] : strays) {
    const quorum::CopyReport& best = *timelines_.at(id).best;
    stray.timeline = id;
    stray.name = best.name;
    stray.is_clone = best.parent != TimelineId();
    stray.has_live_clones = HasLiveClones(id);
    AddUnlistedCopies(stray);
  }
  return strays;
}

void TimelineIndex::ListMismatches(ClusterHealth& health) const {
  if (!catalog_.has_value()) return;
  for (auto& [id, stray] : Strays()) {
    INVARIANT(!catalog_->named.contains(id));
    (catalog_->dropped.contains(id) ? health.dropped : health.orphans).push_back(std::move(stray));
  }
  health.vanished.assign(vanished_.begin(), vanished_.end());
}

}  // namespace hexad::compute
