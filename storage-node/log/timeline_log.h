// One timeline's log on one segment: the hot log in memory, how far its chain is whole, and what
// was heard of the VDL. Knows nothing of messages, promises or disks: the segment tells it what is
// durable.
//
//            coalesced            scl              highest
//   ------------|------------------|----- gap ------|------> LSN
//   page store  |      hot log, chain whole         | waiting for what is missing
//
// coalesced <= vdl heard: only what can never be annulled leaves the hot log. So everything that an
// opening asks for (records above the VDL) is always here.
//
// "Coalesced" speaks of every history that is kept, the head and the branches (docs/internals/forks.md):
// whatever one of them sees at or below the mark is in the page store. After a backtrack the mark
// may lie above SCL, on the branch that was left.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <vector>

#include "absl/status/statusor.h"
#include "backtrack/volume_recovery.h"
#include "quorum/log/boxcar.h"
#include "quorum/log/pg_path.h"
#include "quorum/sets/trackers.h"
#include "storage-node/log/kept_log.h"
#include "storage-node/log/page_index.h"
#include "storage-node/log/plans.h"
#include "storage-node/log/segment_state.h"
#include "storage-node/log/visible_run.h"

namespace hexad::storage_node {

class TimelineLog {
 public:
  TimelineLog(TimelineId timeline, quorum::PgPath begun, CoalescedMark mark);

  // --- the history -------------------------------------------------------------------------------
  const quorum::PgPath& begun() const { return begun_; }
  // Of the history with its branches, as bytes.
  uint64_t history_checksum() const;
  // The end of what this timeline's history takes from others; None() if it is no clone.
  Lsn InheritedUpTo() const;
  // May that history follow? Not if it forks below the GC floor, where versions were merged; and
  // not if what is in the page store, or on its way there, lies neither on it nor on a branch of
  // it: no opening forks below a VDL that was heard and keeps no branch, until that branch is over.
  bool CanAdopt(const quorum::PgPath& path) const;
  // A newer epoch was accepted (durably): SCL and VDL heard are re-read along its path.
  void Adopt(quorum::PgPath path);
  void HearVdl(EpochId epoch, Lsn vdl);
  // REQUIRES: it was told in an epoch that has begun here, or in an earlier one.
  void HearPgmrpl(Lsn pgmrpl);

  Lsn scl() const { return chain_.scl(); }
  Lsn highest() const { return chain_.highest(); }
  bool has_gap() const { return chain_.has_gap(); }
  Lsn coalesced() const { return mark_.up_to; }
  Lsn gc_floor() const { return mark_.gc_floor; }
  Lsn pgmrpl() const { return pgmrpl_; }
  Lsn vdl_heard() const { return begun_vdl_; }
  // One more than the highest page that any durable record named, coalesced or not.
  uint64_t pages_seen() const { return mark_.pages_seen; }
  // The branch to ask peers for next: what is lowest makes room in the hot log. nullptr: all are
  // whole here, or the head lacks something lower. Unless `trust_scl`, it is taken to lack log while
  // its SCL is below the VDL.
  const quorum::Branch* BranchToFill(bool trust_scl = false) const;
  // The newest epoch of the history such that everything before it is in the page store, and every
  // other history that is kept here shares all of that. The root if there is none.
  EpochId Settled() const;
  // Up to where all branches are here; Max() if they are whole.
  Lsn BranchesWholeTo() const;
  // The same two along another history.
  Lsn SclOn(const quorum::PgPath& path) const;
  Lsn VdlOn(const quorum::Path& path) const;
  // FAILED_PRECONDITION if that history is not one that the records below the hot log belong to.
  // `end`: of a branch, which holds nothing above it.
  absl::StatusOr<quorum::SegmentInventory> Inventory(const quorum::PgPath& history,
                                                     quorum::ForkPoint end = {Lsn::Max(),
                                                                              Lsn::Max()}) const;

  // --- the hot log -------------------------------------------------------------------------------
  enum class Fit {
    kNew,        // taken, not yet durable: MarkDurable or Cancel follows
    kDuplicate,  // already here
    kConflict,   // contradicts the chain or the bytes that are here
  };
  // REQUIRES: VisibleIn(boxcar, some history of this timeline).
  Fit Take(const quorum::Boxcar& boxcar);
  void MarkDurable(Lsn first_lsn);
  void Cancel(Lsn first_lsn);
  // Take and MarkDurable at once: a boxcar read back from the disk.
  Fit Load(const quorum::Boxcar& boxcar);

  size_t hot_bytes() const { return hot_bytes_; }
  // The last record of the hot log, on whichever history; None() if it is empty.
  Lsn newest() const {
    return hot_.empty() ? Lsn::None() : hot_.rbegin()->second.boxcar.header.last_lsn;
  }

  // --- damage ------------------------------------------------------------------------------------
  // A boxcar under this key was stored, perhaps acknowledged, and cannot be read. Until it is here
  // again (from a peer), or this history no longer asks for it, SCL tells less than this segment
  // has promised, and no recovery may count on it.
  void Lose(Lsn first_lsn);
  // The same, and nobody knows which ones: this log is never whole again in this process.
  void LoseUnknown() {
    lost_unknown_ = true;
    whole_.clear();
  }
  bool is_damaged() const { return lost_unknown_ || !lost_.empty(); }
  // Everything this log ever held below it is here still.
  Lsn whole_below() const;

  // --- clones ------------------------------------------------------------------------------------
  // What the clones that are here see of this log: it stays readable below the GC floor.
  // Replaces what was said before. REQUIRES: the page store has lost nothing that they read.
  void KeepFor(std::vector<quorum::Inherited> clones);
  // The timeline was dropped: from now on only what clones see is kept.
  void Retire();
  // Is everything here, and kept, that a clone would see of this log?
  bool Holds(const quorum::Inherited& clone) const;
  // Is it kept, as far as it has arrived?
  bool Keeps(const quorum::Inherited& clone) const;
  // Max() if there is no clone.
  Lsn LowestFork() const;
  const std::vector<quorum::Inherited>& clones() const { return clones_; }
  // The histories that are readable at every LSN from the GC floor on.
  std::vector<Kept> ForkableHistories() const;

  // --- reading -----------------------------------------------------------------------------------
  // The logs of the timelines that a history crosses before this one, oldest first.
  using Ancestors = std::vector<const TimelineLog*>;

  // Fills visible, truncated_at and hot of a plan for `plan.page` as of `read_point` along `path`.
  void PlanRead(const quorum::Path& path, Lsn read_point, ReadPlan& plan,
                const Ancestors& ancestors = {}) const;

  // Fills visible, up_to, coalesced and hot of a plan about a history that is kept here, or read by
  // an opening: all that is known of it up to `end`.
  void PlanFind(const quorum::PgPath& history, Lsn end, FindPlan& plan,
                const Ancestors& ancestors = {}) const;

  // --- coalescing --------------------------------------------------------------------------------
  // What may leave the hot log now: durable boxcars, whole and at or below min(SCL, VDL heard), and
  // what branches see below the newest epoch; not beyond where a branch still lacks something.
  // Nothing if there is none. Fills up_to, floor, visible, boxcars, and what ancestors have not
  // coalesced yet of what this timeline sees. The plan reaches up to `undone_to` (undone_log.h),
  // even without boxcars, if the floor can follow.
  std::optional<CoalescePlan> PlanCoalesce(const Ancestors& ancestors = {},
                                           Lsn undone_to = Lsn::None()) const;
  // A plan without boxcars, at the highest floor that the page store allows.
  CoalescePlan PlanSweep(const Ancestors& ancestors = {}) const;
  // Would the floor rise further if the hot log were coalesced?
  bool HotLogHoldsFloor() const { return FloorAt(CoalesceLimit()) > mark_.up_to; }
  // While a joining disk copies pages the floor stays where it is, so that every member keeps the
  // versions that the copy began with.
  void HoldFloor(bool held) { floor_held_ = held; }
  // The lowest read hold caps the floor. Max(): there is none.
  void SetReadHold(Lsn lowest) { read_hold_ = lowest; }
  Lsn read_hold() const { return read_hold_; }
  CoalescedMark Mark() const { return MarkAt(mark_.up_to, mark_.gc_floor); }
  // The marks to persist before and after that plan is carried out.
  CoalescedMark MarkBefore(const CoalescePlan& plan) const;
  CoalescedMark MarkAfter(const CoalescePlan& plan) const;
  // The floor becomes at least `floor`, as a peer has it whose versions replace some of this
  // segment's: the mark to persist with them. Nothing if something here still needs what is below.
  std::optional<CoalescedMark> RaiseFloor(Lsn floor);
  // Read points below the plan's floor are refused from the moment somebody may merge them away.
  void CoalesceStarted(const CoalescePlan& plan);
  void CoalesceDone(Lsn up_to);

  // --- rebuilding --------------------------------------------------------------------------------
  // A peer's floor stands in for the PGMRPL that this log missed.
  void AdoptFloor(Lsn floor);
  // The page store now holds a peer's snapshot. Takes its history and mark, and joins both hot logs.
  void InstallSnapshot(const TimelineLog& snapshot);

  void CheckInvariants() const;

 private:
  struct Hot {
    quorum::Boxcar boxcar;
    bool durable = false;
  };
  using HotLog = std::map<Lsn, Hot>;  // by first LSN
  // Lets go of a boxcar and of the truncates that only it tells of. Returns what follows it.
  HotLog::iterator Forget(HotLog::iterator hot);
  // Its epoch is part of another step by now (quorum/log/path_fold.h). What the history has of it is in
  // the page store, and what it has not, LSNs alone would show.
  bool IsFoldedAway(const quorum::Boxcar& boxcar) const;
  std::vector<Kept> Histories() const { return HistoriesAt(mark_.gc_floor); }
  std::vector<Kept> HistoriesAt(Lsn floor) const;  // those that will be kept once it is there
  void AddHot(const quorum::Path& path, Lsn above, Lsn read_point, ReadPlan& plan) const;
  // Durable boxcars with a record that the history sees at or below `end`.
  void AddBoxcars(const quorum::Path& path, Lsn end, std::vector<quorum::Boxcar>& boxcars) const;
  void AddTruncates(const quorum::Path& path, Lsn end, std::vector<TruncateMark>& truncates) const;
  // Forgets a boxcar that no kept history sees, or all of them.
  void ForgetIfDead(Lsn first_lsn, const KeptLog& kept);
  void ForgetDead();
  CoalescedMark MarkAt(Lsn up_to, Lsn floor) const;
  std::vector<ForkView> ForkViews() const;
  // Fills the floor and the histories of a plan that has its `up_to`.
  void PlanHistories(const Ancestors& ancestors, CoalescePlan& plan) const;
  Lsn VdlAbove(Lsn up_to) const;
  // A branch is over when its newest commit is older than what is retained: LSNs rise with time
  // over all epochs, so the floor tells. It is kept no more, and holds nothing back.
  static bool IsOver(const quorum::Branch& branch, Lsn floor) { return branch.end.at < floor; }
  // Where the lowest of the branches that are not over at that floor leaves the head; Max() if
  // there is none.
  Lsn LowestBranching(Lsn floor) const;
  Lsn FloorAt(Lsn up_to) const;  // the highest that may be, once everything up to there is stored
  // How much of a history needs no hot log: what the head's chain and the page store hold of it.
  Lsn BaseOn(const quorum::PgPath& path) const;
  Lsn BranchesWholeTo(Lsn floor) const;  // of those that are not over at that floor
  // Up to where a branch is here, if it is kept at that floor and lacks something.
  std::optional<Lsn> Lacking(const quorum::Branch& branch, Lsn floor) const;
  Lsn CoalesceLimit() const;
  bool CanPass(Lsn undone_to) const;
  void TakeUpTo(Lsn limit, const KeptLog& kept, CoalescePlan& plan) const;
  // For each branch of the next head: up to where it is that head's history.
  std::vector<Lsn> LeftAt(const quorum::PgPath& next) const;
  // Of an epoch that another one continues: the highest place where a history here leaves it.
  Lsn VdlAtForks(EpochId epoch) const;
  void HearPgmrplOf(const quorum::BoxcarHeader& header);
  void ForgetHeard();
  void ForgetFoldedAway();
  // The first boxcar that may hold a record above `lsn`.
  HotLog::const_iterator HotAbove(Lsn lsn) const;
  // What follows the chain's SCL on that history.
  void AddHotAbove(const quorum::Path& path, quorum::SclTracker& chain) const;
  void ForgetMended();
  bool Overlaps(const quorum::Boxcar& boxcar) const;
  void IndexRecords(const quorum::Boxcar& boxcar);
  const TruncateMark* LastTruncate(const quorum::Path& path, Lsn read_point, PageNo page) const;

  TimelineId timeline_;
  quorum::PgPath begun_;
  mutable std::optional<uint64_t> history_checksum_;  // once somebody has asked for it
  std::vector<Lsn> left_at_;  // by branch: up to where it is the head's history
  // Branches that were found whole, by the epoch that left them. They stay so: their records leave
  // the hot log for the page store.
  mutable std::set<EpochId> whole_;
  quorum::SclTracker chain_;      // along begun_
  std::map<EpochId, Lsn> heard_;  // VDL by the epoch that told it
  size_t many_heard_ = 64;        // from here on it is worth looking for what may be forgotten
  Lsn begun_vdl_;                 // VdlOn(begun_)
  Lsn pgmrpl_;
  HotLog hot_;
  size_t hot_bytes_ = 0;
  PageIndex index_;     // of durable hot boxcars
  Lsn coalescing_to_;   // of the plan under way; at or below mark_.up_to if none is
  CoalescedMark mark_;  // truncates: all that are known, by LSN
  std::vector<quorum::Inherited> clones_;
  bool retired_ = false;
  bool floor_held_ = false;
  Lsn read_hold_ = Lsn::Max();
  std::set<Lsn> lost_;  // first LSNs of boxcars that could not be read back
  bool lost_unknown_ = false;
};

}  // namespace hexad::storage_node
