// What a backtrack leaves on one segment: the branch that is kept, how far it is whole here, and
// what the coalescer may take of it (docs/internals/forks.md).
#include <algorithm>

#include "gtest/gtest.h"
#include "quorum/base/prng.h"
#include "quorum/fill_messages.h"
#include "storage-node/log/timeline_log.h"
#include "storage-node/log/undone_log.h"

namespace hexad::storage_node {
namespace {

using quorum::Boxcar;
using quorum::PgPath;

const TimelineId kTimeline{0xA};
const PgId kPg = quorum::MakePgId(kTimeline, 0);
EpochId E(uint32_t number) { return EpochId{number, number}; }

// Records [first, last] of one PG, each the next one's predecessor.
Boxcar Box(EpochId epoch, uint64_t first, uint64_t last, uint64_t prev, Lsn pgmrpl = Lsn()) {
  quorum::BoxcarBuilder builder(kTimeline, kPg, epoch);
  Lsn before(prev);
  for (uint64_t lsn = first; lsn <= last; ++lsn) {
    quorum::RecordView record;
    record.lsn = Lsn(lsn);
    record.volume_prev = record.pg_prev = before;
    record.epoch_number = epoch.number;
    record.flags = quorum::RecordFlags::kAll;
    record.commit_time = CommitTime(1);
    builder.Add(record);
    before = Lsn(lsn);
  }
  return builder.Seal(Lsn(), pgmrpl);
}

// Epoch 1 wrote 1..9 and was backtracked to 4; epoch 2 wrote 2001 and 2002.
class Backtracked : public ::testing::Test {
 protected:
  const PgPath first = PgPath::Root(kTimeline).Fork(E(1), Lsn(), Lsn(1), Lsn());
  const PgPath second =
      *first.TryBacktrack(first, E(2), {Lsn(4), Lsn(4)}, Lsn(2001), {Lsn(9), Lsn(9)});
  const PgPath left = PgPath::Of(second.branches.at(0));

  TimelineLog With(const PgPath& path, Lsn coalesced = Lsn(), Lsn floor = Lsn()) {
    return TimelineLog(kTimeline, path, CoalescedMark{coalesced, floor, {}, 0, Lsn()});
  }
  static void LoadBranch(TimelineLog& log) {
    log.Load(Box(E(1), 1, 6, 0));
    log.Load(Box(E(1), 7, 9, 6));
  }
  static void LoadHead(TimelineLog& log) {
    log.Load(Box(E(2), 2001, 2002, 4));
    log.HearVdl(E(2), Lsn(2002));
  }
};

TEST_F(Backtracked, TheHeadIsCutAndTheBranchStaysWhole) {
  TimelineLog log = With(first);
  LoadBranch(log);
  ASSERT_TRUE(log.CanAdopt(second));
  log.Adopt(second);
  EXPECT_EQ(log.scl(), Lsn(4));
  EXPECT_EQ(log.SclOn(left), Lsn(9));
  EXPECT_EQ(log.VdlOn(left.path), Lsn(9)) << "what is left behind was recovered";
  EXPECT_EQ(log.BranchToFill(), nullptr);
}

TEST_F(Backtracked, AnIdlePgPassesTheBranchOnceItHasExpired) {
  TimelineLog log = With(second);
  log.HearVdl(E(2), Lsn(2002));
  log.HearPgmrpl(Lsn(4));
  LoadBranch(log);
  EXPECT_EQ(EndOfUndoneLog(log), Lsn::None()) << "the backtrack can still be undone";
  log.HearPgmrpl(Lsn(2001));
  log.SetReadHold(Lsn(3));
  EXPECT_EQ(EndOfUndoneLog(log), Lsn::None());
  log.SetReadHold(Lsn::Max());
  const auto plan = log.PlanCoalesce({}, EndOfUndoneLog(log));
  ASSERT_TRUE(plan.has_value());
  EXPECT_EQ(plan->floor, Lsn(2000));
  EXPECT_EQ(plan->visible, plan->head);
  log.CoalesceStarted(*plan);
  log.CoalesceDone(plan->up_to);
  EXPECT_EQ(EndOfUndoneLog(log), Lsn::None());

  TimelineLog restarted(kTimeline, second, log.Mark());
  EXPECT_EQ(restarted.scl(), Lsn(4));
  LoadHead(restarted);
  EXPECT_EQ(restarted.scl(), Lsn(2002));
}

TEST_F(Backtracked, ACloneDoesNotPassTheLsnsThatItsParentSkipped) {
  const TimelineId clone{0xB};
  const PgPath path =
      second.TryClone(clone, {Lsn(4), Lsn(4)}).value().Fork(E(1), Lsn(4), Lsn(5), Lsn(4));
  TimelineLog log(clone, path, CoalescedMark{Lsn(4), Lsn(), {}, 0, Lsn()});
  log.HearVdl(E(1), Lsn(3000));
  log.HearPgmrpl(Lsn(2500));
  EXPECT_EQ(EndOfUndoneLog(log), Lsn::None());
}

TEST_F(Backtracked, APgThatLacksPartOfTheHeadPassesNothing) {
  TimelineLog log = With(second);
  log.Load(Box(E(1), 1, 3, 0));
  log.HearVdl(E(2), Lsn(2002));
  log.HearPgmrpl(Lsn(2001));
  EXPECT_EQ(EndOfUndoneLog(log), Lsn::None());
}

TEST_F(Backtracked, TheCoalescerTakesTheBranchWithTheHead) {
  TimelineLog log = With(second);
  LoadBranch(log);
  LoadHead(log);
  const auto plan = log.PlanCoalesce();
  ASSERT_TRUE(plan.has_value());
  EXPECT_EQ(plan->up_to, Lsn(2002));
  ASSERT_EQ(plan->visible.size(), 2u);
  EXPECT_EQ(plan->visible[0].first, Lsn(2001));
  EXPECT_EQ(plan->visible[1].last, Lsn(9)) << "the branch's part too";
}

// A PG that the head does not touch again would otherwise keep what was undone in its hot log for
// ever, and several of them would fill it.
TEST_F(Backtracked, ABranchLeavesTheHotLogThoughTheHeadWritesNothing) {
  TimelineLog log = With(second);
  LoadBranch(log);
  const auto plan = log.PlanCoalesce();
  ASSERT_TRUE(plan.has_value());
  EXPECT_EQ(plan->up_to, Lsn(9));
  EXPECT_EQ(log.MarkAfter(*plan).vdl, Lsn(9)) << "found by the simulator: a mark above its VDL";
  log.CoalesceStarted(*plan);
  log.CoalesceDone(plan->up_to);
  EXPECT_EQ(log.hot_bytes(), 0u);
  EXPECT_EQ(log.scl(), Lsn(4));
  LoadHead(log);
  EXPECT_EQ(log.scl(), Lsn(2002));
  EXPECT_EQ(log.PlanCoalesce()->up_to, Lsn(2002));
  log.CheckInvariants();
}

TEST_F(Backtracked, WhatTheHeadLacksBelowItsForkHoldsTheBranch) {
  TimelineLog log = With(second);
  log.Load(Box(E(1), 1, 3, 0));
  log.Load(Box(E(1), 5, 9, 4));
  EXPECT_EQ(log.PlanCoalesce()->up_to, Lsn(3));
}

TEST_F(Backtracked, ABranchThatIsNotWholeHereHoldsTheCoalescer) {
  TimelineLog log = With(second);
  log.Load(Box(E(1), 1, 4, 0));
  log.Load(Box(E(1), 5, 6, 4));
  LoadHead(log);
  ASSERT_NE(log.BranchToFill(), nullptr);
  EXPECT_EQ(log.PlanCoalesce()->up_to, Lsn(6)) << "up to where it is whole";
  log.Load(Box(E(1), 7, 9, 6));
  EXPECT_EQ(log.BranchToFill(), nullptr);
  EXPECT_EQ(log.PlanCoalesce()->up_to, Lsn(2002));
}

TEST_F(Backtracked, TheFloorStopsWhereAKeptBranchLeavesTheHead) {
  TimelineLog log = With(second);
  LoadBranch(log);
  LoadHead(log);
  log.HearPgmrpl(Lsn(7));
  EXPECT_EQ(log.PlanCoalesce()->floor, Lsn(4));
}

// Found by the simulator: a segment that was away lacked the end of a branch that every peer had
// let go of since, waited for it for ever, and its floor waited for its coalescer.
TEST_F(Backtracked, ABranchThatIsOverAtTheFloorThatMayBeNeedNotBeWhole) {
  const PgPath third =
      *second.TryBacktrack(left, E(3), {Lsn(9), Lsn(9)}, Lsn(4001), {Lsn(2002), Lsn(2002)});
  TimelineLog log = With(third);
  log.Load(Box(E(1), 1, 4, 0));
  log.Load(Box(E(1), 5, 9, 4));
  log.HearPgmrpl(Lsn(4002));
  ASSERT_EQ(log.BranchToFill(), nullptr) << "peers have nothing of it to give";
  EXPECT_EQ(log.PlanCoalesce()->up_to, Lsn(4)) << "the floor cannot pass the branch's end yet";
  log.Load(Box(E(3), 4001, 4002, 9));
  log.HearVdl(E(3), Lsn(4002));
  const auto plan = log.PlanCoalesce();
  EXPECT_EQ(plan->up_to, Lsn(4002));
  EXPECT_EQ(plan->floor, Lsn(4002));
  for (const LsnRange& range : plan->visible) {
    EXPECT_FALSE(range.first <= Lsn(2001) && Lsn(2001) <= range.last) << "only the branch saw it";
  }
}

// Found by the simulator: a branch took the room that the head needed for a gap below it, or the
// other way round, and nothing could leave the hot log any more.
TEST_F(Backtracked, WhatIsLowestIsAskedForFirst) {
  TimelineLog log = With(second);
  log.Load(Box(E(1), 1, 3, 0));
  EXPECT_EQ(log.BranchToFill(), nullptr) << "the head lacks LSN 4";
  EXPECT_EQ(log.BranchesWholeTo(), Lsn(3));
  log.Load(Box(E(1), 4, 6, 3));
  LoadHead(log);
  ASSERT_NE(log.BranchToFill(), nullptr);
  EXPECT_EQ(log.BranchToFill()->left_by, E(2));
  EXPECT_EQ(log.BranchesWholeTo(), Lsn(6));
}

// The head's last record here is LSN 4, and its later commits went to other PGs.
TEST_F(Backtracked, AnIdleHeadDoesNotHideABranchThatLacksLog) {
  TimelineLog log = With(second);
  log.Load(Box(E(1), 1, 4, 0));
  log.HearVdl(E(2), Lsn(2002));
  EXPECT_EQ(log.BranchToFill(), nullptr) << "the head may lack log";
  ASSERT_NE(log.BranchToFill(/*trust_scl=*/true), nullptr);
  EXPECT_EQ(log.BranchToFill(/*trust_scl=*/true)->left_by, E(2));
}

TEST_F(Backtracked, ACloneIsGivenUpOnlyIfItsLogIsLostForCertain) {
  const auto damaged_after = [&](const PgPath& head, uint64_t scl) {
    quorum::TimelineSurvey survey;
    survey.begun = head;
    survey.scl = Lsn(scl);
    survey.damaged = true;
    return survey;
  };
  const quorum::Inherited clone{left, {Lsn(8), Lsn(8)}};
  const auto is_lost = [&](const quorum::TimelineSurvey& one, const quorum::TimelineSurvey& other) {
    return quorum::HaveLostLogOf(clone, {&one, &other});
  };
  EXPECT_TRUE(is_lost(damaged_after(first, 6), damaged_after(first, 6)));
  EXPECT_TRUE(is_lost(damaged_after(second, 3), damaged_after(second, 3)));
  EXPECT_FALSE(is_lost(damaged_after(first, 8), damaged_after(first, 8))) << "after the fork";
  EXPECT_FALSE(is_lost(damaged_after(first, 5), damaged_after(first, 6))) << "different records";
  EXPECT_FALSE(is_lost(damaged_after(second, 2001), damaged_after(second, 2001)))
      << "written after a backtrack to before the fork";
  quorum::TimelineSurvey lagging = damaged_after(first, 6);
  lagging.damaged = false;
  EXPECT_FALSE(is_lost(damaged_after(first, 6), lagging));
}

TEST_F(Backtracked, WhatIsCoalescedMayBeLeftBehindButNotLost) {
  TimelineLog log = With(first, /*coalesced=*/Lsn(9), /*floor=*/Lsn(3));
  EXPECT_TRUE(log.CanAdopt(second));
  EXPECT_FALSE(log.CanAdopt(first.Fork(E(2), Lsn(4), Lsn(2001), Lsn(4)))) << "without a branch";
  const auto below = first.TryBacktrack(first, E(2), {Lsn(2), Lsn(2)}, Lsn(2001), {Lsn(9), Lsn(9)});
  EXPECT_FALSE(log.CanAdopt(*below)) << "versions below the floor were merged";
  log.Adopt(second);
  EXPECT_EQ(log.scl(), Lsn(4));
  EXPECT_EQ(log.SclOn(left), Lsn(9));
}

// Found by the simulator: a segment that had missed a backtrack got the new head's log before its
// history, merged versions of the old one up to the new floor, and could never learn the new one.
TEST_F(Backtracked, TheFloorOfANewerEpochWaitsForItsHistory) {
  TimelineLog log = With(first);
  LoadBranch(log);
  log.HearVdl(E(1), Lsn(9));
  log.Load(Box(E(2), 2001, 2002, 4, /*pgmrpl=*/Lsn(2001)));
  const auto plan = log.PlanCoalesce();
  ASSERT_TRUE(plan.has_value());
  EXPECT_EQ(plan->up_to, Lsn(9));
  log.CoalesceStarted(*plan);
  log.CoalesceDone(plan->up_to);
  ASSERT_TRUE(log.CanAdopt(second));
  log.Adopt(second);
  log.HearVdl(E(2), Lsn(2002));
  EXPECT_EQ(log.scl(), Lsn(2002));
  ASSERT_TRUE(log.PlanCoalesce().has_value());
  EXPECT_EQ(log.PlanCoalesce()->floor, Lsn(2001)) << "now it counts";
}

TEST_F(Backtracked, ARestartKnowsBothHistoriesFromTheMark) {
  TimelineLog log = With(second, /*coalesced=*/Lsn(9));
  EXPECT_EQ(log.scl(), Lsn(4));
  EXPECT_EQ(log.SclOn(left), Lsn(9));
  LoadHead(log);
  EXPECT_EQ(log.scl(), Lsn(2002));
  log.CheckInvariants();
}

TEST_F(Backtracked, ReturningFindsEverythingUpToTheEnd) {
  const PgPath third =
      *second.TryBacktrack(left, E(3), {Lsn(9), Lsn(9)}, Lsn(4001), {Lsn(2002), Lsn(2002)});
  ASSERT_EQ(third.branches.size(), 2u);
  EXPECT_EQ(third.branches[1].path.epoch(), E(2));
  TimelineLog log = With(second, /*coalesced=*/Lsn(9));
  LoadHead(log);
  ASSERT_TRUE(log.CanAdopt(third));
  log.Adopt(third);
  EXPECT_EQ(log.scl(), Lsn(9));
  EXPECT_EQ(log.SclOn(PgPath::Of(third.branches[1])), Lsn(2002));
}

// --- what is settled (docs/internals/forks.md, Short paths) -------------------------------------------------

// Epochs 1 to 3 of three records each, at 1, 1001 and 2001, and epoch 4.
class Restarted : public Backtracked {
 protected:
  const PgPath two = first.Fork(E(2), Lsn(3), Lsn(1001), Lsn(3));
  const PgPath three = two.Fork(E(3), Lsn(1003), Lsn(2001), Lsn(1003));
  const PgPath four = three.Fork(E(4), Lsn(2003), Lsn(3001), Lsn(2003));
};

TEST_F(Restarted, OnlyWhatIsInThePageStoreIsSettled) {
  EXPECT_EQ(With(four).Settled(), E(1)) << "before epoch 1 there is nothing";
  EXPECT_EQ(With(four, Lsn(1002)).Settled(), E(2));
  EXPECT_EQ(With(four, Lsn(1003)).Settled(), E(3));
  EXPECT_EQ(With(four, Lsn(2003)).Settled(), E(4));
}

TEST_F(Restarted, WhatABranchDoesNotShareIsNotSettled) {
  // Back to 2 by epoch 4, forward again by epoch 5: epoch 4's branch leaves the head at 2.
  const PgPath back =
      *three.TryBacktrack(three, E(4), {Lsn(2), Lsn(2)}, Lsn(3001), {Lsn(2003), Lsn(2003)});
  const PgPath again =
      *back.TryBacktrack(PgPath::Of(back.branches.at(0)), E(5), {Lsn(2003), Lsn(2003)}, Lsn(4001),
                         {Lsn(3002), Lsn(3002)});
  ASSERT_EQ(again.branches.size(), 2u);
  EXPECT_EQ(With(again, Lsn(3002)).Settled(), E(1));
  EXPECT_EQ(With(again, Lsn(3002), Lsn(3003)).Settled(), E(5)) << "at that floor it is over";
}

TEST_F(Restarted, WhatACloneDoesNotShareIsNotSettled) {
  TimelineLog log = With(four, Lsn(2003));
  const auto clone = three.TryClone(TimelineId{0xB}, {Lsn(1002), Lsn(1002)});
  ASSERT_TRUE(clone.ok());
  log.KeepFor(quorum::InheritedBy(*clone));
  EXPECT_EQ(log.Settled(), E(2)) << "the clone ends inside epoch 2";
}

TEST_F(Restarted, ABranchThatWasPassedMayBeToldNoMore) {
  const PgPath back =
      *three.TryBacktrack(three, E(4), {Lsn(2), Lsn(2)}, Lsn(3001), {Lsn(2003), Lsn(2003)});
  PgPath next = back.Fork(E(5), Lsn(3002), Lsn(4001), Lsn(3002));
  next.branches = {};
  // This PG has written nothing since: all that it has stored last lies on the branch.
  TimelineLog log = With(back, Lsn(2003));
  ASSERT_TRUE(log.CanAdopt(next));
  log.Adopt(next);
  EXPECT_TRUE(log.CanAdopt(next)) << "found by the simulator: asked again";
  PgPath lost = back;
  lost.branches = {};
  EXPECT_FALSE(With(three, Lsn(2003)).CanAdopt(lost)) << "a backtrack that keeps no branch";
}

// --- many backtracks ------------------------------------------------------------------------------

// Goes back to any place of any history that is known, again and again, also from an epoch that has
// written nothing. This PG has no record, so that what is settled depends on the branches alone.
PgPath AnyBacktrack(const PgPath& from, uint32_t epoch, Prng& prng) {
  const Lsn wrote = from.path.newest().first_lsn.Plus(prng.Below(20));
  const Lsn end = prng.Below(3) == 0 ? from.path.fork_lsn() : wrote;
  const size_t which = prng.Below(from.branches.size() + 1);
  const bool is_head = which == from.branches.size();
  const PgPath target = is_head ? from : PgPath::Of(from.branches[which]);
  const Lsn highest = is_head ? end : from.branches[which].end.at;
  const Lsn fork =
      target.path.NewestAtOrBelow(Lsn(highest.value() - std::min(highest.value(), prng.Below(40))));
  auto next = from.TryBacktrack(target, E(epoch), {fork, Lsn()}, Lsn(epoch * 1000), {end, Lsn()});
  EXPECT_TRUE(next.ok()) << next.status();
  return next.ok() ? *std::move(next) : from;
}

TEST(ManyBacktracks, ALogThatLivedThroughThemKnowsWhatANewOneFinds) {
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    Prng prng(seed);
    PgPath path = PgPath::Root(kTimeline).Fork(E(1), Lsn(), Lsn(1000), Lsn());
    const auto log_of = [](const PgPath& begun) {
      return TimelineLog(kTimeline, begun, CoalescedMark{});
    };
    TimelineLog lived = log_of(path);
    for (uint32_t epoch = 2; epoch < 60; ++epoch) {
      path = AnyBacktrack(path, epoch, prng);
      lived.Adopt(path);
      const TimelineLog fresh = log_of(path);
      ASSERT_EQ(lived.Settled(), fresh.Settled()) << "seed " << seed << ", epoch " << epoch;
      ASSERT_EQ(lived.vdl_heard(), fresh.vdl_heard());
      ASSERT_EQ(lived.history_checksum(), fresh.history_checksum());
      for (const quorum::Branch& branch : path.branches) {
        ASSERT_EQ(lived.VdlOn(branch.path), fresh.VdlOn(branch.path));
        ASSERT_GE(lived.VdlOn(branch.path), branch.end.at) << "it was recovered up to there";
      }
    }
  }
}

}  // namespace
}  // namespace hexad::storage_node
