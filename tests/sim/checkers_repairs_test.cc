// The checkers of repairs: memberships, fills and names; and the quorum checkers during a change.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "quorum/sets/membership_change.h"
#include "storage-node/log/meta_keys.h"
#include "tests/sim/checkers/ack_quorum.h"
#include "tests/sim/checkers/copies.h"
#include "tests/sim/checkers/fill.h"
#include "tests/sim/checkers/membership.h"
#include "tests/sim/checkers/names.h"
#include "tests/sim/history.h"

namespace hexad::sim {
namespace {

using testing::HasSubstr;

constexpr int kF = 5;        // the disk that leaves
constexpr NodeIndex kG = 6;  // the disk that joins

quorum::Membership Stable() { return OnePg().pgs.front(); }
quorum::Membership Filling(const char* az = "c") {
  quorum::Membership pg = Stable();
  pg.epoch = MembershipEpoch(2);
  pg.members.push_back({NameOfNode(kG), AzId(az), Incarnation(kFirstIncarnation + kG)});
  pg.replacing.push_back({kF, kG, false, pg.epoch});
  return pg;
}
quorum::Membership Dual() { return quorum::CountBoth(Filling(), kF); }
quorum::Membership HandedOver() { return quorum::HandOver(Dual(), kF); }

// n7 takes the place of n6.
struct Change : History {
  using History::History;

  void Install(const std::vector<NodeIndex>& nodes, const quorum::Membership& pg) {
    const storage_node::SegmentConfig config{pg, 4096, PageNo(0), 8};
    for (const NodeIndex node : nodes) {
      Persist(node, {storage_node::PutMeta{storage_node::ConfigKey(kPg), Encode(config)}});
    }
  }
  void StartFilling() {
    Install(kAll, Filling());
    Tell(FillBegan{kG, kPg});
    Install({kG}, Filling());
  }
  void CountBoth() {
    StartFilling();
    Install(kAll, Dual());
    Install({kG}, Dual());
  }
  void Whole() {
    Tell(FillEnded{kG, kPg, true});
    Look();
  }
};

Change OfCopies() {
  return Change(
      [](const auto& disks) { return std::make_unique<CopiesChecker>(disks->memberships()); });
}

TEST(Copies, AMemberDeletesOnlyDroppedTimelines) {
  const std::vector<storage_node::StoreOp> deletions = {
      storage_node::DropTimeline{kPg, kTimeline}, storage_node::DropSegment{kPg},
      storage_node::PutMeta{storage_node::DroppedKey(kPg, kTimeline), ""}};
  for (const storage_node::StoreOp& deletion : deletions) {
    for (const bool dropped : {false, true}) {
      auto h = OfCopies();
      h.StartFirstEpoch();
      if (dropped) h.Tell(CloneDropped{kTimeline});
      h.Persist(0, {deletion});
      EXPECT_THAT(h.failure(), HasSubstr(dropped ? "accepted" : "the live timeline"));
    }
  }
}

TEST(Copies, OnlyARestoredMemberRestartsAnUnfinishedFill) {
  for (const bool restored : {false, true}) {
    for (const bool finished : {false, true}) {
      auto h = OfCopies();
      h.StartFirstEpoch();
      if (restored) h.Tell(DiskRestored{0});
      h.Tell(FillBegan{0, kPg});
      if (finished) h.Tell(FillEnded{0, kPg, true});
      h.Persist(0, {storage_node::DropTimeline{kPg, kTimeline}});
      EXPECT_THAT(h.failure(), HasSubstr(restored && !finished ? "accepted" : "the live timeline"));
    }
  }
}

TEST(Copies, ARestoreExcusesNoLaterFill) {
  auto h = OfCopies();
  h.StartFirstEpoch();
  h.Tell(DiskRestored{0});
  h.Restart(0);
  h.Tell(FillBegan{0, kPg});
  h.Persist(0, {storage_node::DropTimeline{kPg, kTimeline}});
  EXPECT_THAT(h.failure(), HasSubstr("the live timeline"));
}

TEST(Copies, ALearnerNeedsTheTimelinesOfTheMemberThatItReplaces) {
  for (const bool copied : {false, true}) {
    auto h = OfCopies();
    h.StartFirstEpoch();
    if (copied) h.PersistPath(kG, h.path());
    for (const quorum::Membership& next : {Filling(), Dual(), HandedOver()}) {
      h.Tell(MembershipTold{&next});
      h.Install(History::kAll, next);
    }
    h.Persist(kF, {storage_node::DropSegment{kPg}});
    EXPECT_THAT(h.failure(), HasSubstr(copied ? "accepted" : "n7 replaces n6"));
  }
}

Change OfMemberships() {
  return Change(
      [](const auto& disks) { return std::make_unique<MembershipChecker>(disks->memberships()); });
}

TEST(Membership, AcceptsAChangeInItsOrder) {
  auto h = OfMemberships();
  h.CountBoth();
  h.Whole();
  h.Install(History::kAll, HandedOver());
  EXPECT_EQ(h.failure(), "accepted");
}

TEST(Membership, RefusesTwoValuesOfOneEpoch) {
  auto h = OfMemberships();
  h.Install({0}, Filling());
  quorum::Membership other = Filling();
  other.replacing.front().leaving = kF - 1;
  h.Tell(MembershipTold{&other});
  EXPECT_THAT(h.failure(), HasSubstr("two memberships of epoch 2"));
}

TEST(Membership, RefusesAnEpochBeforeTheLastOneIsInForce) {
  auto h = OfMemberships();
  h.Install({0, 1, 2}, Filling());
  h.Install({0}, Dual());
  EXPECT_THAT(h.failure(), HasSubstr("before the last one is in force"));
}

TEST(Membership, RefusesNeighboursThatDoNotMeet) {
  auto h = OfMemberships();
  h.StartFilling();
  quorum::Membership at_once = HandedOver();
  at_once.epoch = Dual().epoch;
  h.Install({0}, at_once);
  EXPECT_THAT(h.failure(), HasSubstr("epochs 2 and 3 of PG 70 do not meet"));
}

TEST(Membership, RefusesAHandOverToADiskThatFills) {
  auto h = OfMemberships();
  h.CountBoth();
  h.Install({0}, HandedOver());
  EXPECT_THAT(h.failure(), HasSubstr("n7 takes a place"));
}

TEST(Membership, RefusesADiskThatGoesBack) {
  auto h = OfMemberships();
  h.StartFilling();
  h.Install({2}, Stable());
  EXPECT_THAT(h.failure(), HasSubstr("n3 goes back from membership epoch 2"));
}

TEST(Membership, RefusesAnAnswerUnderALowerEpoch) {
  auto h = OfMemberships();
  h.Install({2}, Filling());
  h.Acks({1}, 1, 0);
  EXPECT_FALSE(h.refused());
  h.Acks({2}, 1, 0);
  EXPECT_THAT(h.failure(), HasSubstr("n3 answers under membership epoch 1"));
}

TEST(Membership, RefusesADiskOfAnotherAz) {
  auto h = OfMemberships();
  h.Install({0}, Filling("a"));
  EXPECT_THAT(h.failure(), HasSubstr("a third of its members in each AZ"));
}

// ---- quorums during a change --------------------------------------------------------------------

std::string VerdictOnAWrite(const std::vector<NodeIndex>& disks) {
  Change h([](const auto& model) { return std::make_unique<AckQuorumChecker>(model); });
  h.StartFirstEpoch();
  h.CountBoth();
  h.Issue(1, 1, 101, 103);
  h.Store(disks, {Epoch(1), 0, 101, 103});
  h.Vdl(1, 1, 103);
  return h.failure();
}

TEST(AckQuorumOfAChange, NeedsFourOfEachSet) {
  EXPECT_EQ(VerdictOnAWrite({0, 1, 2, 3}), "accepted");
  EXPECT_EQ(VerdictOnAWrite({0, 1, 2, kF, kG}), "accepted");
  EXPECT_THAT(VerdictOnAWrite({0, 1, 2, kF}), HasSubstr("no write quorum"));
  EXPECT_THAT(VerdictOnAWrite({0, 1, 2, kG}), HasSubstr("no write quorum"));
}

// ---- fills --------------------------------------------------------------------------------------

// Epoch 1 has committed [101,101] on n1 to n4.
class Fills : public ::testing::Test {
 protected:
  Fills() {
    h_.StartFirstEpoch();
    const std::vector<PageWrite> writes = {{PageNo(0), quorum::RecordKind::kDelta, 0, "xxxx"}};
    reference_.See(MtrIssued{1, Epoch(1), Lsn(101), Lsn(101), &writes, CommitTime(1)});
    h_.Store({0, 1, 2, 3}, kCargo);
    h_.Vdl(1, 1, 101);
    const storage_node::NodeIdentity joined{kClusterId,
                                            {{NameOfNode(0), AzId("a"), Incarnation(100)}}};
    h_.Persist(kG,
               {storage_node::PutMeta{std::string(storage_node::kIdentityKey), Encode(joined)}});
  }
  // n7 gets the log, and hears that it is durable.
  void CopyLog(const Cargo& cargo) {
    h_.Store({kG}, cargo);
    const storage_node::CoalescedMark mark{Lsn::None(), Lsn::None(), {}, 0, Lsn(101)};
    h_.Persist(kG,
               {storage_node::PutMeta{storage_node::CoalescedKey(kPg, kTimeline), Encode(mark)}});
  }
  void CopyAll() {
    h_.PersistPath(kG, h_.path());
    CopyLog(kCargo);
  }

  static inline const Cargo kCargo = {Epoch(1), 0, 101, 101};
  ReferenceVolume reference_{4096};
  Change h_{[this](const auto& disks) {
    return std::make_unique<FillChecker>(disks, [this](TimelineId) { return &reference_; });
  }};
};

TEST_F(Fills, AcceptADiskWithItsTarget) {
  h_.Promise(0, Epoch(2));  // of a minority, which a read quorum may miss
  h_.CountBoth();
  CopyAll();
  h_.Whole();
  h_.Acks({kG}, 1, 101);
  EXPECT_EQ(h_.failure(), "accepted");
}

TEST_F(Fills, RefuseAnAnswerOfADiskThatFills) {
  h_.CountBoth();
  CopyAll();
  h_.Acks({kG}, 1, 101);
  EXPECT_THAT(h_.failure(), HasSubstr("n7 answers for PG 70 before it is whole"));
}

TEST_F(Fills, RefuseADiskThatIsWholeBeforeBothSetsCount) {
  h_.StartFilling();
  CopyAll();
  h_.Whole();
  EXPECT_THAT(h_.failure(), HasSubstr("before both sets count"));
}

TEST_F(Fills, RefuseARestoredDiskThatIsWholeBeforeBothSetsCount) {
  h_.StartFilling();
  h_.Tell(DiskRestored{kG});
  CopyAll();
  h_.Whole();
  EXPECT_THAT(h_.failure(), HasSubstr("before both sets count"));
}

TEST_F(Fills, AcceptARestoredDiskThatFinishesAfterTheHandOver) {
  h_.CountBoth();
  CopyAll();
  h_.Install({kG}, HandedOver());
  h_.Tell(DiskRestored{kG});
  h_.Whole();
  EXPECT_EQ(h_.failure(), "accepted");
}

TEST_F(Fills, ForgetARestoreWhenTheDiskIsDiscarded) {
  h_.CountBoth();
  CopyAll();
  h_.Install({kG}, HandedOver());
  h_.Tell(DiskRestored{kG});
  h_.Tell(DiskDiscarded{kG});
  h_.Whole();
  EXPECT_THAT(h_.failure(), HasSubstr("before both sets count"));
}

TEST_F(Fills, RefuseADiskThatIsWholeOnlyAfterTheHandOver) {
  h_.CountBoth();
  CopyAll();
  h_.Install({kG}, HandedOver());
  h_.Whole();
  EXPECT_THAT(h_.failure(), HasSubstr("before both sets count"));
}

TEST_F(Fills, RefuseATargetOfTwoMembers) {
  h_.StartFilling();
  h_.Install({0, 1, kG}, Dual());
  CopyAll();
  h_.Whole();
  EXPECT_THAT(h_.failure(), HasSubstr("without the target"));
}

TEST_F(Fills, RefuseADiskWithoutAPromise) {
  for (const NodeIndex node : {0, 1, 2, 3}) h_.Promise(node, Epoch(2));
  h_.CountBoth();
  CopyAll();
  h_.Whole();
  EXPECT_THAT(h_.failure(), HasSubstr("without the promise"));
}

TEST_F(Fills, RefuseADiskWithoutTheBegunEpoch) {
  const quorum::PgPath first = h_.path();
  h_.Begin({0, 1, 2, 3}, 2, 101, 2001);
  h_.CountBoth();
  h_.PersistPath(kG, first);
  h_.Promise(kG, Epoch(2));
  CopyLog(kCargo);
  h_.Whole();
  EXPECT_THAT(h_.failure(), HasSubstr("without the begun epoch"));
}

TEST_F(Fills, RefuseADiskWithoutAClone) {
  const TimelineId clone(0xC1);
  for (const NodeIndex node : {0, 1, 2, 3}) {
    h_.Persist(node, {storage_node::PutMeta{storage_node::PromiseKey(kPg, clone),
                                            storage_node::Encode(Epoch(1))}});
  }
  h_.CountBoth();
  CopyAll();
  h_.Whole();
  EXPECT_THAT(h_.failure(), HasSubstr("without timeline c1"));
}

TEST_F(Fills, RefuseADiskWithoutTheLog) {
  h_.CountBoth();
  h_.PersistPath(kG, h_.path());
  h_.Whole();
  EXPECT_THAT(h_.failure(), HasSubstr("LSN 101 was durable before both sets counted"));
}

TEST_F(Fills, RefuseAPageThatDiffers) {
  h_.CountBoth();
  h_.PersistPath(kG, h_.path());
  CopyLog({Epoch(1), 0, 101, 101, 'y'});
  h_.Whole();
  EXPECT_THAT(h_.failure(),
              testing::EndsWith("page 0 of timeline a11ce at 101 is not the reference's"));
}

// ---- names --------------------------------------------------------------------------------------

class Names : public ::testing::Test {
 protected:
  void Ask(ProcessId process) { checker_.See(NameAsked{process, &key_}); }
  void Find(ProcessId process, const std::string& value) {
    checker_.See(NameTold{process, &key_, &value});
  }

  const std::string key_ = "volumes/main";
  NamesChecker checker_;
};

TEST_F(Names, AcceptAnOlderValueOfAnEarlierCall) {
  Ask(1);
  Ask(2);
  Find(2, "(a)(b)");
  Find(1, "(a)");
  EXPECT_FALSE(checker_.failure().has_value());
}

TEST_F(Names, RefuseANameThatIsGone) {
  Ask(1);
  Find(1, "(a)");
  Ask(2);
  Find(2, "");
  EXPECT_THAT(checker_.failure().value_or(""), HasSubstr("\"(a)\" was decided"));
}

TEST_F(Names, RefuseAPeekThatMissesADecidedValue) {
  Ask(1);
  Find(1, "(a)");
  Ask(2);
  const std::string missed;
  checker_.See(NamePeeked{2, &key_, &missed});
  EXPECT_THAT(checker_.failure().value_or(""), HasSubstr("\"(a)\" was decided"));
}

TEST_F(Names, RefuseTwoValuesOfWhichNeitherFollowsTheOther) {
  Ask(1);
  Ask(2);
  Find(1, "(a)");
  Find(2, "(b)");
  EXPECT_TRUE(checker_.failure().has_value());
}

}  // namespace
}  // namespace hexad::sim
