// The rules of docs/internals/repair.md, "Who decides", each on reports that are written by hand.
#include "compute/repair/core/repair_watch.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "compute/repair/core/voters.h"
#include "quorum/sets/membership_change.h"

namespace hexad::compute {
namespace {

using quorum::Membership;
using quorum::SegmentReport;
using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using Cause = DecideStep::Cause;
using Kind = DecideStep::Kind;
using Reason = RepairWait::Reason;

constexpr Duration Minutes(int64_t n) { return Duration::Seconds(60 * n); }
NodeId N(int n) { return NodeId("n" + std::to_string(n)); }

// n1 and n2 are in AZ a, n3 and n4 in b, n5 and n6 in c. Node n's first disk is n. PG 1 is whole.
class RepairWatchTest : public ::testing::Test {
 protected:
  RepairWatchTest() {
    view_.cluster = ClusterId(9);
    view_.orders.emplace();
    for (int n = 1; n <= 6; ++n) {
      AddNode(n, std::string(1, static_cast<char>('a' + (n - 1) / 2)));
      view_.founders.push_back({N(n), Disk(n).az, Disk(n).incarnation});
      first_.members.push_back(MemberOf(n));
    }
    first_.pg = PgId(1);
    Install(first_);
  }

  quorum::DiskReport& Disk(int n) { return view_.reports.at(N(n)); }
  quorum::Member MemberOf(int n) { return {N(n), Disk(n).az, Disk(n).incarnation}; }
  SegmentReport& Segment(int n) { return Disk(n).segments.at(0); }
  NodeOrder& Order(int n) { return view_.orders.value()[N(n)]; }  // NOLINT: it is set
  void AddNode(int n, const std::string& az) {
    view_.nodes[N(n)] = AzId(az);
    quorum::DiskReport& disk = view_.reports[N(n)] = {};
    disk.node = N(n);
    disk.az = AzId(az);
    disk.incarnation = Incarnation(++disks_);
    disk.cluster = view_.cluster;
  }
  // The new disk has joined and votes.
  void Wipe(int n) { AddNode(n, view_.nodes.at(N(n)).value()); }
  void Silence(int n, Duration since) {
    view_.reports.erase(N(n));
    for (auto& [node, disk] : view_.reports) {
      std::erase_if(disk.silent, [n](const auto& peer) { return peer.node == N(n); });
      disk.silent.push_back({N(n), since});
    }
  }
  // At every disk that is a member or has the PG. A joining disk begins to fill.
  void Install(const Membership& pg) {
    for (auto& [node, disk] : view_.reports) {
      const auto index = pg.IndexOf(node, disk.incarnation);
      const auto old = std::ranges::find(disk.segments, pg.pg,
                                         [](const auto& segment) { return segment.membership.pg; });
      if (old != disk.segments.end()) {
        old->membership = pg;
      } else if (index.has_value()) {
        disk.segments.push_back({pg, {}, 1, std::nullopt, 1000});
        disk.segments.back().copies.emplace_back().timeline = TimelineId(pg.pg.value());
        if (pg.Joining(*index) != nullptr) disk.segments.back().fill.emplace();
      }
    }
  }
  // n7 fills for n6.
  Membership Filling() {
    AddNode(7, "c");
    Membership pg = quorum::StartFilling(first_, 5, MemberOf(7)).value();
    Install(pg);
    return pg;
  }
  Membership Dual() {
    Membership pg = quorum::CountBoth(Filling(), 5);
    Install(pg);
    return pg;
  }
  void CatchUp(int n) { Segment(n).fill.emplace().caught_up = true; }

  RepairPlan Plan() { return watch_.Plan(view_, AssessHealth(view_), now_); }
  template <class Step>
  std::vector<Step> Steps() {
    std::vector<Step> steps;
    for (const RepairStep& step : Plan().steps) {
      if (const auto* one = std::get_if<Step>(&step)) steps.push_back(*one);
    }
    return steps;
  }
  DecideStep Decision() {
    const auto steps = Steps<DecideStep>();
    EXPECT_EQ(steps.size(), 1U);
    return steps.at(0);
  }
  std::vector<std::string> Lines() {
    std::vector<std::string> lines;
    for (const RepairStep& step : Plan().steps) lines.push_back(Describe(step));
    return lines;
  }
  std::vector<Reason> Reasons() {
    std::vector<Reason> reasons;
    for (const RepairWait& wait : Plan().waits) reasons.push_back(wait.reason);
    return reasons;
  }
  void ExpectOnlyWaiting(Reason reason) {
    EXPECT_THAT(Steps<DecideStep>(), IsEmpty());
    EXPECT_THAT(Reasons(), Contains(reason));
  }

  ClusterView view_;
  Membership first_;
  uint64_t disks_ = 0;
  Instant now_;
  RepairWatch watch_;
};

TEST_F(RepairWatchTest, AWholeClusterNeedsNothing) {
  EXPECT_THAT(Lines(), IsEmpty());
  EXPECT_THAT(Reasons(), IsEmpty());
  EXPECT_EQ(AssessHealth(view_).PgsNotWhole(), 0U);
}

TEST_F(RepairWatchTest, AWipedNodeGoesThroughEveryStep) {
  Wipe(6);
  EXPECT_THAT(Lines(), ElementsAre("PG 1, membership 2: the new disk of n6 fills for n6, as its "
                                   "disk is gone"));
  EXPECT_EQ(Decision().tell.size(), 6U);
  Install(Decision().next);
  ExpectOnlyWaiting(Reason::kFilling);
  CatchUp(6);
  EXPECT_EQ(Decision().kind, Kind::kCountBoth);
  Install(Decision().next);
  ExpectOnlyWaiting(Reason::kFilling);
  Segment(6).fill.reset();
  EXPECT_EQ(AssessHealth(view_).PgsNotWhole(), 1U);
  EXPECT_EQ(Decision().kind, Kind::kHandOver);
  Install(Decision().next);
  EXPECT_THAT(Lines(), IsEmpty());
  EXPECT_EQ(AssessHealth(view_).PgsNotWhole(), 0U);
}

TEST_F(RepairWatchTest, AFreshDiskJoinsUnlessItsAzContradicts) {
  Wipe(6);
  Disk(6).cluster = {};
  EXPECT_THAT(Lines(), ElementsAre("the fresh disk of n6 joins the cluster"));
  EXPECT_EQ(AssessHealth(view_).pgs.at(0).members[5].state, MemberState::kOtherDisk);
  view_.nodes[N(6)] = Disk(6).az = AzId("a");
  EXPECT_THAT(Lines(), IsEmpty());
  EXPECT_THAT(Reasons(), Contains(Reason::kMisplaced));
}

TEST_F(RepairWatchTest, TheMembershipsTellTheAzOfAnAddedNode) {
  Filling();
  AddNode(7, "b");
  Disk(7).cluster = {};
  EXPECT_THAT(Steps<JoinStep>(), IsEmpty());
  EXPECT_THAT(Reasons(), Contains(Reason::kMisplaced));
}

TEST_F(RepairWatchTest, NodesOfAnotherClusterAreIgnored) {
  Disk(6).cluster = ClusterId(8);
  Segment(6).membership.epoch = MembershipEpoch(7);
  EXPECT_EQ(AssessHealth(view_).pgs.at(0).membership, first_);
  EXPECT_THAT(Lines(), IsEmpty());
  EXPECT_THAT(Reasons(), Contains(Reason::kForeign));
  for (const int n : {3, 4, 5}) Disk(n).cluster = ClusterId(8);
  Disk(2).cluster = {};
  EXPECT_THAT(Steps<JoinStep>(), IsEmpty()) << "the fresh disk is the other cluster's";
}

TEST_F(RepairWatchTest, ALeftoverOfADroppedVolumeIsNoPg) {
  for (const int n : {1, 2}) Disk(n).segments.clear();
  EXPECT_THAT(Reasons(), ElementsAre(Reason::kUnhealthy, Reason::kUnhealthy));
  EXPECT_THAT(Lines(), IsEmpty()) << "the first membership is never installed";
  Disk(3).segments.clear();
  EXPECT_EQ(AssessHealth(view_).pgs.size(), 1U) << "empty members prove no drop";
  view_.catalog.emplace();
  EXPECT_THAT(AssessHealth(view_).pgs, IsEmpty());
}

TEST_F(RepairWatchTest, TheHandOverWaitsForEveryVolumeOfTheOldDisk) {
  Dual();
  Segment(7).fill.reset();
  Segment(6).copies.emplace_back().timeline = TimelineId(2);
  ExpectOnlyWaiting(Reason::kUnhealthy);
  Segment(6).copies[1].damage = quorum::CopyDamage::kPages;
  ExpectOnlyWaiting(Reason::kUnhealthy);
  Disk(7).disk_full = true;
  EXPECT_EQ(Decision().kind, Kind::kTakeBack);
  Disk(7).disk_full = false;
  Segment(7).copies = Segment(6).copies;
  EXPECT_EQ(Decision().kind, Kind::kHandOver);
}

TEST_F(RepairWatchTest, ASpareReplacesADiskThatNoRebuildRepairs) {
  Segment(6).copies[0].damage = quorum::CopyDamage::kPermanent;
  ExpectOnlyWaiting(Reason::kNoDisk);
  AddNode(7, "c");
  EXPECT_EQ(Decision().cause, Cause::kDamaged);
}

TEST_F(RepairWatchTest, AMembershipThatOnlyAnEmptyOutDiskRemembersIsNoPg) {
  for (int n = 1; n <= 5; ++n) Wipe(n);
  Segment(6).timelines = 0;
  Segment(6).copies.clear();
  EXPECT_THAT(AssessHealth(view_).pgs, IsEmpty());
}

TEST_F(RepairWatchTest, NothingIsDoneWithoutAQuorum) {
  for (const int n : {4, 5, 6}) Wipe(n);
  ExpectOnlyWaiting(Reason::kNoWriteQuorum);
  Segment(1).membership.epoch = MembershipEpoch(2);
  EXPECT_EQ(Steps<InstallStep>().size(), 2U);
  Wipe(3);
  EXPECT_THAT(Lines(), IsEmpty());
  EXPECT_THAT(Reasons(), ElementsAre(Reason::kLost));
}

TEST_F(RepairWatchTest, ADualPgIsReadableWithoutItsUnfinishedCopy) {
  Dual();
  for (const int n : {1, 2, 3}) Silence(n, Minutes(1));
  EXPECT_FALSE(AssessHealth(view_).pgs.at(0).lost);
}

TEST_F(RepairWatchTest, NothingIsDecidedBeforeTheNewestIsInForce) {
  const Membership filling = Filling();
  CatchUp(7);
  for (const int n : {1, 2, 3}) Segment(n).membership = first_;
  ExpectOnlyWaiting(Reason::kNotInForce);
  EXPECT_EQ(Steps<InstallStep>().size(), 3U);
  Segment(1).membership = filling;
  EXPECT_EQ(Decision().kind, Kind::kCountBoth);
}

TEST_F(RepairWatchTest, BothSetsCountOnlyIfBothCanWrite) {
  AddNode(8, "c");
  Membership pg = quorum::StartFilling(Dual(), 4, MemberOf(8)).value();
  Install(pg);
  CatchUp(8);
  EXPECT_EQ(Decision().kind, Kind::kCountBoth);
  for (const int n : {1, 2, 3}) Silence(n, Minutes(1));
  ExpectOnlyWaiting(Reason::kNoWriteQuorum);
}

TEST_F(RepairWatchTest, TheHandOverNeedsAWholeDiskUnderTheCurrentEpoch) {
  const Membership dual = Dual();
  Segment(7).fill.reset();
  Segment(7).membership.epoch = MembershipEpoch(2);
  EXPECT_THAT(Lines(), ElementsAre("PG 1: n7 installs membership 3"));
  Segment(7).membership = dual;
  EXPECT_EQ(Decision().next, quorum::HandOver(dual, 5));
}

TEST_F(RepairWatchTest, TheDataOfAnEarlierMembershipIsVoid) {
  Dual();
  Segment(7) = {first_, {}, 1, std::nullopt, 0};
  Segment(7).membership.members[5] = MemberOf(7);
  EXPECT_EQ(AssessHealth(view_).pgs.at(0).members[6].state, MemberState::kEmpty);
}

TEST_F(RepairWatchTest, AnOutDiskLetsGoOnceTheMembershipIsInForce) {
  const Membership dual = Dual();
  const Membership moved = quorum::HandOver(dual, 5);
  Order(6).replaced = Disk(6).incarnation;
  Segment(7).fill.reset();
  Segment(1).membership = moved;
  ASSERT_EQ(Steps<InstallStep>().size(), 6U);
  for (const InstallStep& step : Steps<InstallStep>()) EXPECT_FALSE(step.order.let_go);
  Install(moved);
  const quorum::Voter seat = Steps<HealStep>().at(0).voter;
  for (auto& [node, disk] : view_.reports) disk.voters = {seat};
  Disk(7).seat = seat.seat;
  EXPECT_THAT(Lines(), ElementsAre("PG 1: n6 gives its data up under membership 4"));
  Segment(6).timelines = 0;
  Segment(6).copies.clear();
  EXPECT_THAT(Lines(), ElementsAre("the replacement of n6 is finished"));
  for (const int n : {1, 2, 3, 4}) Silence(n, Minutes(1));
  EXPECT_THAT(Lines(), IsEmpty()) << "the silent nodes may hold a PG that lists n6";
}

TEST_F(RepairWatchTest, SilenceNeedsTimeAndFourWitnesses) {
  AddNode(7, "c");
  Silence(6, Minutes(4));
  ExpectOnlyWaiting(Reason::kSilent);
  EXPECT_EQ(Describe(Plan().waits.at(0)),
            "PG 1: n6 is silent for 4 min; it loses its place in 6 min");
  Silence(6, Minutes(10));
  Disk(1).silent.clear();
  EXPECT_EQ(Decision().cause, Cause::kSilent);
  Disk(2).silent[0].silent = Minutes(9);
  ExpectOnlyWaiting(Reason::kSilent);
  Disk(2).silent.clear();
  ExpectOnlyWaiting(Reason::kUnconfirmed);
}

TEST_F(RepairWatchTest, ANodeThatAnswersTheDeciderIsNotSilent) {
  AddNode(7, "c");
  for (int n = 1; n <= 5; ++n) Disk(n).silent.push_back({N(6), Minutes(99)});
  EXPECT_THAT(Lines(), IsEmpty());
}

TEST_F(RepairWatchTest, ASilentAzGetsSixTimesAsLong) {
  for (const int n : {5, 6}) Silence(n, Minutes(59));
  EXPECT_THAT(Reasons(), ElementsAre(Reason::kSilent, Reason::kSilent));
  for (const int n : {5, 6}) Silence(n, Minutes(60));
  EXPECT_THAT(Reasons(), ElementsAre(Reason::kNoDisk, Reason::kNoDisk));
}

TEST_F(RepairWatchTest, AHoldDelaysTheRepairOfASilentNodeOnly) {
  AddNode(7, "c");
  Silence(6, Minutes(30));
  Order(6).held_until = CommitTime(Minutes(5).micros());
  ExpectOnlyWaiting(Reason::kHeld);
  EXPECT_EQ(Plan().waits.at(0).left, Minutes(5));
  view_.time = Order(6).held_until;
  EXPECT_EQ(Decision().cause, Cause::kSilent);
  view_.time = {};
  Wipe(6);
  EXPECT_EQ(Decision().cause, Cause::kOtherDisk);
}

TEST_F(RepairWatchTest, TheJoiningDiskIsAFitOneOfTheSameAz) {
  Wipe(6);
  AddNode(8, "a");
  AddNode(7, "c");
  EXPECT_EQ(Decision().joining, MemberOf(7));
  Disk(7).free_bytes = 999;
  EXPECT_EQ(Decision().joining, MemberOf(6));
  Disk(7).free_bytes = 1000;
  Order(7).drained = true;
  EXPECT_EQ(Decision().joining, MemberOf(6));
  Disk(6).disk_full = true;
  ExpectOnlyWaiting(Reason::kNoDisk);
}

TEST_F(RepairWatchTest, OrdersMoveAWholeMember) {
  for (const int n : {7, 8}) AddNode(n, "c");
  Order(6).drained = true;
  EXPECT_EQ(Decision().cause, Cause::kDrained);
  for (const int by : {7, 8}) {
    Order(6) = {.replaced = Disk(6).incarnation, .by = N(by)};
    EXPECT_EQ(Decision().joining, MemberOf(by));
  }
  Order(6).by = N(5);
  ExpectOnlyWaiting(Reason::kNoDisk);
  Order(6) = {.replaced = Incarnation(77)};
  EXPECT_THAT(Steps<DecideStep>(), IsEmpty());
}

TEST_F(RepairWatchTest, NothingIsDecidedWithoutOrders) {
  Wipe(6);
  view_.orders.reset();
  ExpectOnlyWaiting(Reason::kNoOrders);
}

TEST_F(RepairWatchTest, ALostJoiningDiskIsRedirectedOrTakenBack) {
  const Membership dual = Dual();
  Silence(6, Minutes(10));
  Silence(7, Minutes(9));
  ExpectOnlyWaiting(Reason::kSilent);
  Silence(7, Minutes(10));
  EXPECT_EQ(Decision().next, quorum::TakeBack(dual, 5));
  Wipe(7);
  EXPECT_EQ(Decision().next, quorum::Redirect(dual, 5, MemberOf(7)).value());
}

TEST_F(RepairWatchTest, AJoiningDiskThatRunsFullIsGivenUp) {
  const Membership dual = Dual();
  Silence(6, Minutes(10));
  ExpectOnlyWaiting(Reason::kFilling);
  Disk(7).disk_full = true;
  EXPECT_EQ(Decision().next, quorum::TakeBack(dual, 5));
  AddNode(8, "c");
  EXPECT_EQ(Decision().next, quorum::Redirect(dual, 5, MemberOf(8)).value());
}

TEST_F(RepairWatchTest, ALearnerThatCorruptsWritesYieldsOnlyToASoundDisk) {
  const Membership dual = Dual();
  Silence(6, Minutes(10));
  Disk(7).corrupts_writes = true;
  ExpectOnlyWaiting(Reason::kFilling);
  AddNode(8, "c");
  Disk(8).corrupts_writes = true;
  ExpectOnlyWaiting(Reason::kFilling);
  AddNode(9, "c");
  EXPECT_EQ(Decision().next, quorum::Redirect(dual, 5, MemberOf(9)).value());
}

TEST_F(RepairWatchTest, AChangeIsTakenBackAfterAWholeMinute) {
  Filling();
  Plan();
  now_ = now_ + Duration::Seconds(59);
  const quorum::DiskReport n6 = Disk(6);
  Silence(6, Minutes(0));
  Plan();
  view_.reports[N(6)] = n6;
  Plan();
  now_ = now_ + Duration::Seconds(59);
  ExpectOnlyWaiting(Reason::kFilling);
  now_ = now_ + Duration::Seconds(1);
  EXPECT_EQ(Decision().cause, Cause::kReturned);
  Order(6).drained = true;
  ExpectOnlyWaiting(Reason::kFilling);
}

TEST_F(RepairWatchTest, TwoPlacesChangeOneAfterTheOtherAndAThirdWaits) {
  AddNode(7, "a");
  Order(1).drained = true;
  for (const int n : {5, 6}) Wipe(n);
  for (const int n : {5, 6}) {
    EXPECT_EQ(Decision().joining, MemberOf(n));
    Install(Decision().next);
  }
  ExpectOnlyWaiting(Reason::kThirdChange);
}

TEST_F(RepairWatchTest, FifteenCopiesChangeOneAtATime) {
  for (int n = 7; n <= 15; ++n) {
    AddNode(n, std::string(1, static_cast<char>('a' + n % 3)));
    first_.members.push_back(MemberOf(n));
  }
  first_.write = 10;
  Install(first_);
  for (const int n : {5, 6}) Wipe(n);
  Install(Decision().next);
  ExpectOnlyWaiting(Reason::kMostMembers);
}

TEST_F(RepairWatchTest, ADiskJoinsFourPgsAtOnceAndTheWeakestFirst) {
  for (uint64_t id = 2; id <= 6; ++id) {
    first_.pg = PgId(id);
    Install(first_);
  }
  Disk(1).segments.pop_back();
  Wipe(6);
  const auto decisions = Steps<DecideStep>();
  ASSERT_EQ(decisions.size(), 4U);
  EXPECT_EQ(decisions[0].next.pg, PgId(6));
  for (const DecideStep& step : decisions) Install(step.next);
  ExpectOnlyWaiting(Reason::kQueued);
}

TEST_F(RepairWatchTest, FoundersThatAbstainOrAreSupersededAreHealed) {
  AddNode(7, "c");
  Disk(7).votes = Disk(6).votes = false;
  Disk(1).voters = {{N(5), Incarnation(55), 2}, {N(6), Disk(6).incarnation, 3}};
  const auto steps = Steps<HealStep>();
  ASSERT_EQ(steps.size(), 2U);
  EXPECT_EQ(steps[0].voter, (quorum::Voter{N(5), Disk(5).incarnation, 0}));
  EXPECT_EQ(steps[1].voter.healing, 3U) << "a healing that has begun keeps its number";
  Silence(4, Minutes(0));
  EXPECT_THAT(Steps<HealStep>(), IsEmpty());
  EXPECT_THAT(Reasons(), Contains(Reason::kNoVoters));
}

TEST_F(RepairWatchTest, TheWorstPlacementCountsAmongNineFounders) {
  for (const auto& [n, az] : {std::pair(7, "a"), {8, "b"}, {9, "c"}}) {
    view_.founders.push_back({N(n), AzId(az), Incarnation(1)});
  }
  EXPECT_EQ(FewestAcceptors(view_.founders, {N(1), N(2), N(7), N(3), N(4), N(8)}), 4);
  EXPECT_EQ(FewestAcceptors(view_.founders, {N(1), N(2), N(3), N(4), N(5), N(6)}), 3);
}

}  // namespace
}  // namespace hexad::compute
