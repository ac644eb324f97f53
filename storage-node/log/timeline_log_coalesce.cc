// What of a timeline's log may be folded into the page store, up to where it may be merged, and
// what is remembered of that.
#include <algorithm>

#include "quorum/base/check.h"
#include "quorum/base/marks.h"
#include "storage-node/log/page_gc.h"
#include "storage-node/log/timeline_log.h"

namespace hexad::storage_node {

using quorum::Branch;

// What is merged at or below the floor is one history: where a kept branch leaves it, it may not go
// on.
Lsn TimelineLog::LowestBranching(Lsn floor) const {
  Lsn lowest = Lsn::Max();
  for (size_t i = 0; i < left_at_.size(); ++i) {
    if (!IsOver(begun_.branches[i], floor)) lowest = std::min(lowest, left_at_[i]);
  }
  return lowest;
}

// A log that lacks a branch is no source, and may need a higher floor to be done with that branch.
Lsn TimelineLog::FloorAt(Lsn up_to) const {
  if (floor_held_ && BranchesWholeTo(mark_.gc_floor) == Lsn::Max()) return mark_.gc_floor;
  for (const quorum::Inherited& clone : clones_) {
    if (clone.end.tail > mark_.up_to) up_to = std::min(up_to, clone.end.at);
  }
  if (retired_) return std::max(mark_.gc_floor, up_to);  // only its forks are read
  Lsn floor = std::min(pgmrpl_, up_to);
  if (read_hold_ < floor && BranchesWholeTo(mark_.gc_floor) == BranchesWholeTo(floor)) {
    floor = read_hold_;
  }
  // A branch that one floor lets go of, a lower one does not.
  for (Lsn lowest = LowestBranching(floor); lowest < floor; lowest = LowestBranching(floor)) {
    floor = lowest;
  }
  return std::max(mark_.gc_floor, floor);
}

std::optional<CoalescedMark> TimelineLog::RaiseFloor(Lsn floor) {
  if (floor > FloorAt(mark_.up_to)) return std::nullopt;
  mark_.gc_floor = std::max(mark_.gc_floor, floor);
  return MarkAt(mark_.up_to, mark_.gc_floor);
}

void TimelineLog::TakeUpTo(Lsn limit, const KeptLog& kept, CoalescePlan& plan) const {
  plan.boxcars.clear();
  for (const auto& [first, hot] : hot_) {
    if (!hot.durable || hot.boxcar.header.last_lsn > limit) break;
    const auto last = kept.LastOf(hot.boxcar);
    if (!last.has_value()) {
      SOMETIMES(coalescer_drops_a_dead_branch);
      continue;  // dropped with the rest, never folded
    }
    // The mark lies inside it, and all that is kept of it is in the page store: a fork was there.
    if (*last <= mark_.up_to) continue;
    plan.boxcars.push_back(hot.boxcar);
    plan.up_to = *last;
  }
}

// What lies below the newest epoch's first LSN is in hot logs of the past alone: once the head is
// whole up to its fork, branches need not wait for the head to write something in this PG, too.
Lsn TimelineLog::CoalesceLimit() const {
  if (retired_) return whole_below();  // what clones see was whole here when they were made
  const Lsn durable = std::min(scl(), begun_vdl_);
  if (begun_.branches.empty() || scl() < begun_.fork_tail()) return durable;
  return std::max(durable, begun_.path.newest().first_lsn.Prev());
}

bool TimelineLog::CanPass(Lsn undone_to) const {
  const auto is_durable = [](const auto& hot) { return hot.second.durable; };
  return !retired_ && undone_to > mark_.up_to && FloorAt(undone_to) == undone_to &&
         BranchesWholeTo(undone_to) == Lsn::Max() &&
         std::all_of(hot_.begin(), hot_.upper_bound(undone_to), is_durable);
}

std::optional<CoalescePlan> TimelineLog::PlanCoalesce(const Ancestors& ancestors,
                                                      Lsn undone_to) const {
  CoalescePlan plan;
  const KeptLog kept(Histories());
  TakeUpTo(CoalesceLimit(), kept, plan);
  // A branch that is over at the floor that comes with this need not be whole: peers that raised
  // theirs before have nothing of it to give.
  const auto branches_whole_to = [&] {
    return retired_ ? Lsn::Max() : BranchesWholeTo(FloorAt(plan.up_to));
  };
  for (Lsn whole = branches_whole_to(); whole < plan.up_to && !plan.boxcars.empty();
       whole = branches_whole_to()) {
    TakeUpTo(whole, kept, plan);
  }
  if ((plan.boxcars.empty() || plan.up_to < undone_to) && CanPass(undone_to)) {
    SOMETIMES(idle_pg_passes_a_backtrack);
    TakeUpTo(undone_to, kept, plan);
    plan.up_to = undone_to;
  } else if (plan.boxcars.empty()) {
    return std::nullopt;
  }
  PlanHistories(ancestors, plan);
  for (const TimelineLog* ancestor : ancestors) {
    ancestor->AddBoxcars(begun_.path, InheritedUpTo(), plan.inherited);
  }
  return plan;
}

void TimelineLog::PlanHistories(const Ancestors& ancestors, CoalescePlan& plan) const {
  plan.timeline = timeline_;
  plan.forks = ForkViews();
  plan.floor = FloorAt(plan.up_to);
  // What a branch alone sees goes with it: the floor merges one history, not two.
  const std::vector<Kept> histories = HistoriesAt(plan.floor);
  const KeptLog seen(histories);
  plan.visible = seen.RangesUpTo(plan.up_to);
  if (!retired_) plan.head = RangesUpTo(begun_.path, plan.up_to);
  plan.only_head = !retired_ && histories.size() == 1;
  for (const TimelineLog* ancestor : ancestors) {
    ancestor->AddTruncates(begun_.path, InheritedUpTo(), plan.truncates);
  }
  for (const TruncateMark& truncate : mark_.truncates) {
    if (truncate.lsn > plan.up_to || !seen.Sees(timeline_, truncate.lsn)) continue;
    plan.truncates.push_back(truncate);
  }
}

CoalescePlan TimelineLog::PlanSweep(const Ancestors& ancestors) const {
  CoalescePlan plan;
  plan.sweep = SweepMode::kAtRest;
  plan.up_to = mark_.up_to;
  PlanHistories(ancestors, plan);
  plan.pgmrpl = std::min(std::max(pgmrpl_, plan.floor), plan.up_to);
  return plan;
}

std::vector<ForkView> TimelineLog::ForkViews() const {
  std::vector<ForkView> forks;
  forks.reserve(clones_.size());
  for (const quorum::Inherited& clone : clones_) {
    forks.push_back({clone.end.at, RangesUpTo(clone.history.path, clone.end.at)});
  }
  return forks;
}

// A VDL at or above what is coalesced: the head's, or, while the head has written nothing, the end
// of a branch. A retired log is coalesced up to its clones' forks: each of them was a VDL or a
// commit below.
Lsn TimelineLog::VdlAbove(Lsn up_to) const {
  if (begun_vdl_ >= up_to) return begun_vdl_;
  if (retired_) return up_to;
  Lsn lowest = Lsn::Max();
  for (const Branch& branch : begun_.branches) {
    const bool holds = branch.end.at >= up_to && branch.path.Visible(timeline_, up_to);
    if (holds) lowest = std::min(lowest, branch.end.at);
  }
  return lowest == Lsn::Max() ? begun_vdl_ : lowest;
}

// A truncate that no history sees goes now, as its record does: once steps of the history are told
// as one, its LSN would lie in it.
CoalescedMark TimelineLog::MarkAt(Lsn up_to, Lsn floor) const {
  CoalescedMark mark{up_to, floor, {}, mark_.pages_seen, VdlAbove(up_to)};
  if (mark_.truncates.empty()) return mark;
  const KeptLog seen(HistoriesAt(floor));
  for (auto at = mark_.truncates.begin(); at != mark_.truncates.end(); ++at) {
    if (at->lsn > up_to || !seen.Sees(timeline_, at->lsn)) continue;
    mark.truncates.push_back(*at);
  }
  const ReadView head = RangesUpTo(begun_.path, floor);
  KeepTruncates(floor, ReadersAt(floor, head, ForkViews()), mark.truncates);
  return mark;
}

CoalescedMark TimelineLog::MarkBefore(const CoalescePlan& plan) const {
  return MarkAt(mark_.up_to, plan.floor);
}

CoalescedMark TimelineLog::MarkAfter(const CoalescePlan& plan) const {
  return MarkAt(plan.up_to, plan.floor);
}

void TimelineLog::CoalesceStarted(const CoalescePlan& plan) {
  mark_.gc_floor = plan.floor;
  if (plan.sweep == SweepMode::kNone) coalescing_to_ = plan.up_to;
}

void TimelineLog::CoalesceDone(Lsn up_to) {
  INVARIANT(up_to >= mark_.up_to);
  mark_.up_to = up_to;
  std::vector<TruncateMark> kept = MarkAt(up_to, mark_.gc_floor).truncates;
  for (const TruncateMark& truncate : mark_.truncates) {
    if (truncate.lsn > up_to) kept.push_back(truncate);
  }
  mark_.truncates = std::move(kept);
  // Entries of boxcars that stay are kept; those that go are at or below up_to, or on a dead
  // branch. What is on its way to the disk is still asked for: MarkDurable lets go of it.
  for (auto hot = hot_.begin(); hot != hot_.end() && hot->first <= up_to;) {
    if (!hot->second.durable) {
      ++hot;
      continue;
    }
    hot = Forget(hot);
  }
  index_.DropUpTo(up_to);
}

void TimelineLog::AdoptFloor(Lsn floor) { mark_.gc_floor = std::max(mark_.gc_floor, floor); }

void TimelineLog::InstallSnapshot(const TimelineLog& snapshot) {
  INVARIANT(snapshot.gc_floor() >= gc_floor());
  INVARIANT(snapshot.begun_.path.epoch() >= begun_.path.epoch());
  TimelineLog next(timeline_, snapshot.begun_, snapshot.Mark());
  next.KeepFor(clones_);
  next.retired_ = retired_;
  next.floor_held_ = floor_held_;
  next.read_hold_ = read_hold_;
  next.pgmrpl_ = pgmrpl_;
  next.lost_ = lost_;
  next.lost_unknown_ = lost_unknown_;
  for (const auto& [epoch, vdl] : heard_) next.HearVdl(epoch, vdl);
  HotLog both = hot_;
  both.insert(snapshot.hot_.begin(), snapshot.hot_.end());
  for (const auto& [first, hot] : both) {
    if (hot.durable) {
      next.Load(hot.boxcar);
    } else {  // MarkDurable or Cancel follows
      next.hot_.emplace(first, hot);
      next.hot_bytes_ += hot.boxcar.size();
    }
  }
  next.ForgetMended();
  *this = std::move(next);
}

}  // namespace hexad::storage_node
