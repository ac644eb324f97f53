#include "storage-node/log/timeline_log.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "quorum/base/check.h"
#include "quorum/base/checksum.h"
#include "quorum/base/marks.h"

namespace hexad::storage_node {

using quorum::Boxcar;
using quorum::Branch;
using quorum::Path;
using quorum::PathStep;
using quorum::PgPath;
using quorum::RecordCursor;
using quorum::RecordKind;
using quorum::RecordView;
using quorum::SclTracker;

TimelineLog::TimelineLog(TimelineId timeline, PgPath begun, CoalescedMark mark)
    : timeline_(timeline),
      begun_(std::move(begun)),
      chain_(StoredTail(begun_.path, mark.up_to)),
      mark_(std::move(mark)) {
  INVARIANT(!begun_.path.empty());
  INVARIANT(begun_.path.timeline() == timeline_);
  for (const Branch& branch : begun_.branches) {
    left_at_.push_back(quorum::SharedUpTo(branch.path, begun_.path));
  }
  for (const PathStep& step : begun_.path.steps()) {
    const bool here = step.timeline == timeline_ && step.first_lsn <= mark_.vdl;
    if (here && mark_.vdl <= step.last_lsn) HearVdl(step.epoch, mark_.vdl);
  }
  begun_vdl_ = VdlOn(begun_.path);
}

// --- the history ---------------------------------------------------------------------------------

bool TimelineLog::CanAdopt(const PgPath& path) const {
  if (quorum::SharedUpTo(path.path, begun_.path) < mark_.gc_floor) return false;
  // Only LSNs are compared: those of two epochs that wrote are never the same.
  const Lsn stored = std::max(mark_.up_to, coalescing_to_);
  const auto keeps = [&](const Path& history, Lsn end) {
    return end >= stored && history.Visible(timeline_, stored);
  };
  const auto on_branch = [&](const Branch& branch) { return keeps(branch.path, branch.end.at); };
  const auto on_clone = [&](const quorum::Inherited& clone) {
    return keeps(clone.history.path, clone.end.at);
  };
  if (stored <= InheritedUpTo() || keeps(path.path, Lsn::Max()) ||
      std::any_of(path.branches.begin(), path.branches.end(), on_branch) ||
      std::any_of(clones_.begin(), clones_.end(), on_clone)) {
    return true;
  }
  // On the head here, or on a branch that the new history has not passed, it would be lost. A
  // branch that is passed is over once an opening says no more of it, and then nothing here tells
  // of it any more.
  return !keeps(begun_.path, Lsn::Max()) &&
         std::none_of(begun_.branches.begin(), begun_.branches.end(), [&](const Branch& branch) {
           return on_branch(branch) && branch.end.at >= path.path.fork_lsn();
         });
}

void TimelineLog::Adopt(PgPath path) {
  INVARIANT(CanAdopt(path));
  INVARIANT(path.path.timeline() == timeline_);
  INVARIANT(begun_.path.epoch() <= path.path.epoch());
  chain_ = SclTracker(BaseOn(path));
  left_at_ = LeftAt(path);
  const EpochId before = begun_.path.epoch();
  begun_ = std::move(path);
  // The hot log ends with what came of newer epochs.
  for (auto hot = hot_.rbegin(); hot != hot_.rend(); ++hot) {
    const auto& header = hot->second.boxcar.header;
    if (header.epoch <= before) break;
    if (hot->second.durable) HearPgmrplOf(header);
  }
  history_checksum_.reset();
  // A branch that this history leaves out may lose records, and a later one may name it again.
  std::erase_if(whole_, [&](EpochId left_by) { return BranchLeftBy(begun_, left_by) == nullptr; });
  ForgetFoldedAway();
  AddHotAbove(begun_.path, chain_);
  ForgetHeard();
  begun_vdl_ = VdlOn(begun_.path);
  ForgetMended();
}

uint64_t TimelineLog::history_checksum() const {
  if (!history_checksum_.has_value()) history_checksum_ = Checksum(Encode(begun_));
  return *history_checksum_;
}

// Of three histories two part last, and the third leaves both of them at one place. So where a
// branch left the head before, and where the next head leaves this one, say where that branch
// leaves the next head, unless both are the same place.
std::vector<Lsn> TimelineLog::LeftAt(const PgPath& next) const {
  const Lsn parted = quorum::SharedUpTo(begun_.path, next.path);
  std::vector<Lsn> left_at;
  left_at.reserve(next.branches.size());
  size_t known = 0;
  for (const Branch& branch : next.branches) {
    while (known < left_at_.size() && begun_.branches[known].left_by < branch.left_by) ++known;
    const bool is_known =
        known < left_at_.size() && begun_.branches[known].left_by == branch.left_by;
    left_at.push_back(is_known && left_at_[known] != parted
                          ? std::min(left_at_[known], parted)
                          : quorum::SharedUpTo(branch.path, next.path));
  }
  return left_at;
}

// What was told under an epoch that no history here names any more (it lies inside a step that
// stands for several) is at or below that step's end, which is known. Looked for only when there is
// twice as much as the last time: looking costs a walk along all histories.
void TimelineLog::ForgetHeard() {
  if (heard_.size() < many_heard_) return;
  std::vector<Kept> histories = {{&begun_.path, Lsn::Max()}};
  for (const Branch& branch : begun_.branches) histories.push_back({&branch.path, branch.end.at});
  for (const quorum::Inherited& clone : clones_) {
    histories.push_back({&clone.history.path, clone.end.at});
  }
  const KeptLog known(histories);
  std::erase_if(heard_, [&](const auto& entry) {
    return entry.first < begun_.path.epoch() && !known.Names(timeline_, entry.first);
  });
  many_heard_ = std::max(many_heard_, 2 * heard_.size());
}

Lsn TimelineLog::BaseOn(const PgPath& path) const {
  Lsn base = path.SclFrom(begun_, scl());
  for (const Branch& branch : begun_.branches) {
    if (std::min(mark_.up_to, branch.end.tail) <= base) continue;  // nearly all of them
    const Lsn stored = StoredTail(branch.path, std::min(mark_.up_to, branch.end.at));
    base = std::max(base, path.SclFrom(PgPath::Of(branch), std::min(stored, branch.end.tail)));
  }
  // A clone may be all that keeps a history.
  for (const quorum::Inherited& clone : clones_) {
    if (std::min(mark_.up_to, clone.end.tail) <= base) continue;
    const Lsn stored = StoredTail(clone.history.path, std::min(mark_.up_to, clone.end.at));
    base = std::max(base, path.SclFrom(clone.history, std::min(stored, clone.end.tail)));
  }
  return base;
}

const Branch* TimelineLog::BranchToFill(bool trust_scl) const {
  if (begun_.branches.empty()) return nullptr;
  const Branch* lowest = nullptr;
  Lsn whole_to;
  const Lsn floor = FloorAt(Lsn::Max());
  for (const Branch& branch : begun_.branches) {
    const std::optional<Lsn> scl = Lacking(branch, floor);
    if (!scl.has_value() || (lowest != nullptr && *scl >= whole_to)) continue;
    lowest = &branch;
    whole_to = *scl;
  }
  const bool head_lacks = has_gap() || (!trust_scl && begun_vdl_ > scl());
  return head_lacks && scl() <= whole_to ? nullptr : lowest;
}

std::optional<Lsn> TimelineLog::Lacking(const Branch& branch, Lsn floor) const {
  if (IsOver(branch, floor) || branch.end.tail <= mark_.up_to) return std::nullopt;
  if (whole_.contains(branch.left_by)) return std::nullopt;
  const Lsn scl = SclOn(PgPath::Of(branch));
  if (scl < branch.end.tail) return scl;
  whole_.insert(branch.left_by);
  return std::nullopt;
}

// LSNs rise over all epochs of a timeline: what other histories hold below that is no news.
Lsn TimelineLog::BranchesWholeTo() const {
  if (begun_.branches.empty()) return Lsn::Max();  // FloorAt visits every clone
  return BranchesWholeTo(FloorAt(Lsn::Max()));
}

Lsn TimelineLog::BranchesWholeTo(Lsn floor) const {
  Lsn whole = Lsn::Max();
  for (const Branch& branch : begun_.branches) {
    whole = std::min(whole, Lacking(branch, floor).value_or(Lsn::Max()));
  }
  return whole;
}

// A fork is planned at a recovered VDL, and begun only after everything below it reached a write
// quorum: so at each fork on a history the VDL of the epoch that was forked is known. And so is that
// of a branch at its end: what a backtrack leaves behind was brought to a write quorum, too.
Lsn TimelineLog::VdlAtForks(EpochId epoch) const {
  if (epoch == begun_.path.epoch()) return Lsn::None();  // nobody has forked the newest one
  Lsn vdl = begun_.path.Clamp(timeline_, epoch, begun_.path.fork_lsn());
  for (const Branch& branch : begun_.branches) {
    vdl = std::max(vdl, branch.path.Clamp(timeline_, epoch, branch.end.at));
  }
  return vdl;
}

void TimelineLog::HearVdl(EpochId epoch, Lsn vdl) {
  Lsn& heard = heard_[epoch];
  if (vdl <= heard) return;
  heard = vdl;
  begun_vdl_ = std::max(begun_vdl_, begun_.path.Clamp(timeline_, epoch, vdl));
}

void TimelineLog::HearPgmrpl(Lsn pgmrpl) { pgmrpl_ = std::max(pgmrpl_, pgmrpl); }

// A newer epoch's PGMRPL speaks of a history that may leave this one far below it: versions merged up
// to there on this one would keep that history out for good.
void TimelineLog::HearPgmrplOf(const quorum::BoxcarHeader& header) {
  if (header.epoch <= begun_.path.epoch()) HearPgmrpl(header.pgmrpl);
}

Lsn TimelineLog::SclOn(const PgPath& path) const {
  if (path.path == begun_.path) return scl();
  SclTracker chain(BaseOn(path));
  AddHotAbove(path.path, chain);
  return chain.scl();
}

// What was heard of the epochs before the newest one ends at their forks, at or below the last fork.
Lsn TimelineLog::VdlOn(const Path& path) const {
  if (path.timeline() != timeline_) return path.fork_lsn();
  const auto heard = heard_.find(path.epoch());
  return std::max({path.fork_lsn(), heard == heard_.end() ? Lsn::None() : heard->second,
                   VdlAtForks(path.epoch())});
}

absl::StatusOr<quorum::SegmentInventory> TimelineLog::Inventory(const PgPath& history,
                                                                quorum::ForkPoint end) const {
  quorum::SegmentInventory inventory;
  inventory.scl = std::min(SclOn(history), end.tail);
  inventory.vdl_heard = VdlOn(history.path);
  for (auto next = HotAbove(inventory.vdl_heard); next != hot_.end(); ++next) {
    const Hot& hot = next->second;
    if (!hot.durable || hot.boxcar.header.last_lsn <= inventory.vdl_heard) continue;
    const auto run = VisibleIn(hot.boxcar, history.path);
    if (!run.has_value()) continue;
    const Lsn last = std::min(run->last, end.at);
    RecordCursor cursor(hot.boxcar);
    for (RecordView record; cursor.Next(record) && record.lsn <= last;) {
      if (record.lsn <= inventory.vdl_heard) continue;
      inventory.records.push_back(
          {record.lsn, record.volume_prev, record.pg_prev, record.is_cpl()});
    }
  }
  // The chain's record at or below the VDL: SCL itself, or what the first record above links to.
  inventory.tail_at_vdl = inventory.scl;
  if (inventory.scl > inventory.vdl_heard && !inventory.records.empty()) {
    inventory.tail_at_vdl = inventory.records.front().pg_prev;
  }
  if (inventory.tail_at_vdl > inventory.vdl_heard) {
    return absl::FailedPreconditionError("that history is not the one this segment has coalesced");
  }
  return inventory;
}

// --- the hot log ---------------------------------------------------------------------------------

bool TimelineLog::Overlaps(const Boxcar& boxcar) const {
  const auto next = hot_.lower_bound(boxcar.header.first_lsn);
  if (next != hot_.end() && next->first <= boxcar.header.last_lsn) return true;
  if (next == hot_.begin()) return false;
  return std::prev(next)->second.boxcar.header.last_lsn >= boxcar.header.first_lsn;
}

TimelineLog::Fit TimelineLog::Take(const Boxcar& boxcar) {
  const auto& header = boxcar.header;
  INVARIANT(header.timeline == timeline_);
  // Nearly every boxcar follows the last one, and then the tree is not searched.
  const bool is_last =
      hot_.empty() || hot_.rbegin()->second.boxcar.header.last_lsn < header.first_lsn;
  const auto here = is_last ? hot_.end() : hot_.find(header.first_lsn);
  if (here != hot_.end()) {
    return here->second.boxcar.bytes == boxcar.bytes ? Fit::kDuplicate : Fit::kConflict;
  }
  if (header.last_lsn <= mark_.up_to) return Fit::kDuplicate;
  if (!is_last && Overlaps(boxcar)) return Fit::kConflict;
  // Seen whole by the history that SCL is about, it must attach at or above SCL, or hold it: what
  // else follows there is known, and is something else.
  const auto run = VisibleIn(boxcar, begun_.path);
  if (run.has_value() && run->last == header.last_lsn &&
      !PartAbove(boxcar, *run, scl()).has_value()) {
    return Fit::kConflict;
  }
  hot_.emplace_hint(hot_.end(), header.first_lsn, Hot{boxcar, false});
  hot_bytes_ += boxcar.size();
  return Fit::kNew;
}

void TimelineLog::MarkDurable(Lsn first_lsn) {
  const bool is_last = !hot_.empty() && hot_.rbegin()->first == first_lsn;
  const auto here = is_last ? std::prev(hot_.end()) : hot_.find(first_lsn);
  INVARIANT(here != hot_.end());
  INVARIANT(!here->second.durable);
  here->second.durable = true;
  const Boxcar& boxcar = here->second.boxcar;
  if (boxcar.header.last_lsn <= mark_.up_to || IsFoldedAway(boxcar)) {
    // A coalescing has passed it while it was written: it is in the pages, or on a dead branch.
    lost_.erase(first_lsn);
    ForgetMended();
    Forget(here);
    return;
  }
  IndexRecords(boxcar);
  AddVisible(boxcar, begun_.path, chain_);
  HearVdl(boxcar.header.epoch, boxcar.header.vdl);
  HearPgmrplOf(boxcar.header);
  lost_.erase(first_lsn);
  ForgetMended();
  if (retired_) ForgetIfDead(first_lsn, KeptLog(Histories()));
}

void TimelineLog::Cancel(Lsn first_lsn) {
  const auto here = hot_.find(first_lsn);
  INVARIANT(here != hot_.end());
  INVARIANT(!here->second.durable);
  Forget(here);
}

TimelineLog::HotLog::iterator TimelineLog::Forget(HotLog::iterator hot) {
  const auto& header = hot->second.boxcar.header;
  std::erase_if(mark_.truncates, [&](const TruncateMark& mark) {
    return mark.lsn > mark_.up_to && header.first_lsn <= mark.lsn && mark.lsn <= header.last_lsn;
  });
  hot_bytes_ -= hot->second.boxcar.size();
  return hot_.erase(hot);
}

bool TimelineLog::IsFoldedAway(const Boxcar& boxcar) const {
  const auto& header = boxcar.header;
  return header.first_lsn < begun_.path.newest().first_lsn &&
         begun_.path.Visible(timeline_, header.first_lsn) &&
         begun_.path.Find(timeline_, header.epoch) == nullptr;
}

// Boxcars and steps both rise in LSN. One walk along both finds the step that each boxcar lies in,
// and nearly always its epoch is the boxcar's.
void TimelineLog::ForgetFoldedAway() {
  StepsBackwards steps(begun_.path);
  for (auto hot = hot_.end(); hot != hot_.begin();) {
    --hot;
    const PathStep* step = steps.Below(hot->first);
    if (step == nullptr) return;
    if (step->timeline == timeline_ && step->epoch == hot->second.boxcar.header.epoch) continue;
    if (hot->second.durable && IsFoldedAway(hot->second.boxcar)) hot = Forget(hot);
  }
}

// No boxcar overlaps another one: what ends at or below SCL comes first.
TimelineLog::HotLog::const_iterator TimelineLog::HotAbove(Lsn lsn) const {
  const auto hot = hot_.upper_bound(lsn);
  return hot == hot_.begin() ? hot : std::prev(hot);
}

void TimelineLog::AddHotAbove(const Path& path, SclTracker& chain) const {
  for (auto hot = HotAbove(chain.scl()); hot != hot_.end(); ++hot) {
    if (hot->second.durable) AddVisible(hot->second.boxcar, path, chain);
  }
}

TimelineLog::Fit TimelineLog::Load(const Boxcar& boxcar) {
  const Fit fit = Take(boxcar);
  if (fit == Fit::kNew) MarkDurable(boxcar.header.first_lsn);
  return fit;
}

// --- damage --------------------------------------------------------------------------------------

void TimelineLog::Lose(Lsn first_lsn) {
  SOMETIMES(segment_lost_a_boxcar);
  whole_.clear();
  lost_.insert(first_lsn);
  ForgetMended();
}

Lsn TimelineLog::whole_below() const {
  if (lost_unknown_) return Lsn::None();
  return lost_.empty() ? Lsn::Max() : *lost_.begin();
}

// A lost boxcar matters no more when the chain is whole beyond its first record, or when it lies on
// no history that is kept: an opening without this segment found what was acknowledged, and forked
// above that.
void TimelineLog::ForgetMended() {
  if (lost_.empty()) return;
  const auto matters = [&](Lsn lost) {
    if (!retired_ && begun_.path.Visible(timeline_, lost) && lost > scl()) return true;
    const auto lacks = [&](const PgPath& history, Lsn end) {
      return lost <= end && history.path.Visible(timeline_, lost) && lost > SclOn(history);
    };
    return std::any_of(begun_.branches.begin(), begun_.branches.end(),
                       [&](const Branch& branch) {
                         return !retired_ && lacks(PgPath::Of(branch), branch.end.at);
                       }) ||
           std::any_of(clones_.begin(), clones_.end(), [&](const quorum::Inherited& clone) {
             return lacks(clone.history, clone.end.at);
           });
  };
  std::erase_if(lost_, [&](Lsn lost) { return !matters(lost); });
}

void TimelineLog::IndexRecords(const Boxcar& boxcar) {
  RecordCursor cursor(boxcar);
  const size_t base = boxcar.size() - boxcar.records().size();
  for (RecordView record; cursor.Next(record);) {
    if (record.kind == RecordKind::kTruncate) {
      const TruncateMark mark{record.lsn, record.page};
      const auto at = std::upper_bound(
          mark_.truncates.begin(), mark_.truncates.end(), mark,
          [](const TruncateMark& a, const TruncateMark& b) { return a.lsn < b.lsn; });
      // A boxcar that straddles the coalesced mark is loaded again; its truncate is known already.
      const bool known = at != mark_.truncates.begin() && std::prev(at)->lsn == mark.lsn;
      if (!known) mark_.truncates.insert(at, mark);
    } else if (record.kind != RecordKind::kNop) {
      const auto size = quorum::kRecordHeaderBytes + record.payload.size();
      mark_.pages_seen = std::max(mark_.pages_seen, uint64_t{record.page.value()} + 1);
      index_.Add(record.page,
                 {record.lsn, boxcar.header.first_lsn,
                  static_cast<uint32_t>(base + cursor.offset()), static_cast<uint32_t>(size)});
    }
  }
}

// --- reading -------------------------------------------------------------------------------------

const TruncateMark* TimelineLog::LastTruncate(const Path& path, Lsn read_point, PageNo page) const {
  for (auto mark = mark_.truncates.rbegin(); mark != mark_.truncates.rend(); ++mark) {
    if (mark->lsn > read_point || mark->from_page > page) continue;
    if (path.Visible(timeline_, mark->lsn)) return &*mark;
  }
  return nullptr;
}

void TimelineLog::CheckInvariants() const {
  INVARIANT(StoredTail(begun_.path, mark_.up_to) <= scl());
  INVARIANT(scl() <= highest());
  size_t bytes = 0;
  Lsn last;
  for (const auto& [first, hot] : hot_) {
    INVARIANT(first == hot.boxcar.header.first_lsn);
    INVARIANT(first > last);
    last = hot.boxcar.header.last_lsn;
    bytes += hot.boxcar.size();
  }
  INVARIANT(bytes == hot_bytes_);
}

}  // namespace hexad::storage_node
