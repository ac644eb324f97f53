// A timeline's log among those of its family: what clones need of it, and what it takes from its
// ancestors. A clone's history begins in its ancestors' logs; each of them holds its own part, in
// its hot log or under its own keys in the page store.
#include <algorithm>

#include "quorum/base/check.h"
#include "quorum/base/marks.h"
#include "storage-node/log/timeline_log.h"

namespace hexad::storage_node {

using quorum::Boxcar;
using quorum::Branch;
using quorum::Inherited;
using quorum::Path;
using quorum::PgPath;

// --- for clones ----------------------------------------------------------------------------------

void TimelineLog::KeepFor(std::vector<Inherited> clones) {
  for (const Inherited& clone : clones) INVARIANT(clone.timeline() == timeline_);
  clones_ = std::move(clones);
  if (retired_) ForgetDead();
}

void TimelineLog::Retire() {
  retired_ = true;
  ForgetDead();
}

void TimelineLog::ForgetDead() {
  std::vector<Lsn> durable;
  for (const auto& [first, hot] : hot_) {
    if (hot.durable) durable.push_back(first);
  }
  const KeptLog kept(Histories());
  for (const Lsn first : durable) ForgetIfDead(first, kept);
  ForgetMended();
}

void TimelineLog::ForgetIfDead(Lsn first_lsn, const KeptLog& kept) {
  const auto hot = hot_.find(first_lsn);
  INVARIANT(hot != hot_.end());
  if (kept.LastOf(hot->second.boxcar).has_value()) return;
  Forget(hot);
}

// A record that no kept history sees may be gone with the next coalescing, or with one that is
// under way.
bool TimelineLog::Holds(const Inherited& clone) const {
  return Keeps(clone) && SclOn(clone.history) >= clone.end.tail;
}

std::vector<Kept> TimelineLog::ForkableHistories() const {
  if (retired_) return {};
  std::vector<Kept> kept = Histories();
  std::erase_if(kept, [&](const Kept& history) {
    return quorum::SharedUpTo(*history.path, begun_.path) < mark_.gc_floor;
  });
  return kept;
}

bool TimelineLog::Keeps(const Inherited& clone) const {
  if (std::ranges::find(clones_, clone.end, &Inherited::end) != clones_.end()) return true;
  if (clone.end.at < mark_.gc_floor) return false;
  const std::vector<Kept> kept = ForkableHistories();
  // A backtrack can take the clone's history from below the floor to a fork above it.
  return std::any_of(kept.begin(), kept.end(), [&](const Kept& history) {
    return std::min(quorum::SharedUpTo(*history.path, clone.history.path), history.end) >=
           std::max(clone.end.tail, mark_.gc_floor);
  });
}

Lsn TimelineLog::LowestFork() const {
  Lsn lowest = Lsn::Max();
  for (const Inherited& clone : clones_) lowest = std::min(lowest, clone.end.at);
  return lowest;
}

std::vector<Kept> TimelineLog::HistoriesAt(Lsn floor) const {
  std::vector<Kept> kept;
  if (!retired_) {
    kept.push_back({&begun_.path, Lsn::Max()});
    for (const Branch& branch : begun_.branches) {
      if (!IsOver(branch, floor)) kept.push_back({&branch.path, branch.end.at});
    }
  }
  for (const Inherited& clone : clones_) kept.push_back({&clone.history.path, clone.end.at});
  return kept;
}

EpochId TimelineLog::Settled() const {
  const std::vector<Kept> kept = Histories();
  Lsn shared = LowestBranching(mark_.gc_floor);
  for (const Kept& history : kept) shared = std::min(shared, history.end);
  for (const Inherited& clone : clones_) {
    shared = std::min(shared, quorum::SharedUpTo(clone.history.path, begun_.path));
  }
  // Tails and forks rise along a path.
  const Path::Closed& closed = begun_.path.closed();
  const auto* later = Path::Closed::FirstNot(closed.last(), [&](const quorum::ClosedStep& step) {
    return step.tail <= mark_.up_to && step.step.last_lsn <= shared;
  });
  const auto* before = later == nullptr ? closed.last() : later->before.get();
  const quorum::PathStep* step = later == nullptr ? &begun_.path.newest() : &later->value.step;
  if (step->timeline != timeline_) return EpochId::Root();
  const auto all_name = [&](EpochId epoch) {
    return std::all_of(kept.begin(), kept.end(), [&](const Kept& history) {
      return history.path->Find(timeline_, epoch) != nullptr;
    });
  };
  while (before != nullptr && before->value.step.timeline == timeline_ &&
         !all_name(before->value.step.epoch)) {
    step = &before->value.step;
    before = before->before.get();
  }
  return step->epoch;
}

// --- from ancestors ------------------------------------------------------------------------------

Lsn TimelineLog::InheritedUpTo() const {
  const size_t own = begun_.path.FirstOfTimeline(begun_.path.size() - 1);
  return own == 0 ? Lsn::None() : begun_.path.At(own - 1).last_lsn;
}

void TimelineLog::AddHot(const Path& path, Lsn above, Lsn read_point, ReadPlan& plan) const {
  if (read_point <= mark_.up_to) return;
  for (const PageIndex::Place& place : index_.Find(plan.page)) {
    if (place.lsn > read_point || place.lsn <= above || place.lsn <= mark_.up_to) continue;
    if (!path.Visible(timeline_, place.lsn)) continue;
    const auto hot = hot_.find(place.boxcar);
    if (hot == hot_.end()) continue;  // it went with a coalesced boxcar's dead tail
    plan.hot.push_back(
        {timeline_, place.lsn, hot->second.boxcar.bytes.Part(place.offset, place.size)});
  }
}

void TimelineLog::AddBoxcars(const Path& path, Lsn end, std::vector<Boxcar>& boxcars) const {
  const auto before = static_cast<ptrdiff_t>(boxcars.size());
  StepsBackwards steps(path);
  for (auto next = hot_.upper_bound(end); next != hot_.begin();) {
    const Hot& hot = (--next)->second;
    const quorum::PathStep* step = steps.Below(next->first);
    if (step == nullptr) break;
    const bool is_seen = next->first <= step->last_lsn && step->timeline == timeline_ &&
                         step->epoch == hot.boxcar.header.epoch;
    if (hot.durable && is_seen) boxcars.push_back(hot.boxcar);
  }
  std::reverse(boxcars.begin() + before, boxcars.end());
}

void TimelineLog::AddTruncates(const Path& path, Lsn end,
                               std::vector<TruncateMark>& truncates) const {
  for (const TruncateMark& mark : mark_.truncates) {
    if (mark.lsn <= end && path.Visible(timeline_, mark.lsn)) truncates.push_back(mark);
  }
}

// LSNs rise along a history, also from one timeline to the next: the newest truncate is the last
// log's that has one.
void TimelineLog::PlanRead(const Path& path, Lsn read_point, ReadPlan& plan,
                           const Ancestors& ancestors) const {
  plan.visible = RangesUpTo(path, read_point);
  Lsn above;
  const TruncateMark* cut = LastTruncate(path, read_point, plan.page);
  for (auto log = ancestors.rbegin(); cut == nullptr && log != ancestors.rend(); ++log) {
    cut = (*log)->LastTruncate(path, read_point, plan.page);
  }
  if (cut != nullptr) {
    above = cut->lsn;
    SOMETIMES(read_behind_a_truncate);
    plan.truncated_at = above;
    std::erase_if(plan.visible, [&](const LsnRange& range) { return range.last <= above; });
    if (!plan.visible.empty()) {
      plan.visible.back().first = std::max(plan.visible.back().first, above.Next());
    }
  }
  for (const TimelineLog* log : ancestors) log->AddHot(path, above, read_point, plan);
  AddHot(path, above, read_point, plan);
}

void TimelineLog::PlanFind(const PgPath& history, Lsn end, FindPlan& plan,
                           const Ancestors& ancestors) const {
  plan.up_to = std::min(SclOn(history), end);
  plan.visible = RangesUpTo(history.path, plan.up_to);
  plan.coalesced = mark_.up_to;
  for (const TimelineLog* log : ancestors) log->AddBoxcars(history.path, plan.up_to, plan.hot);
  AddBoxcars(history.path, plan.up_to, plan.hot);
}

}  // namespace hexad::storage_node
