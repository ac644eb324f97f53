// The rules of docs/internals/repair.md, "Spreading", on reports that are written by hand.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "compute/repair/core/repair_watch.h"
#include "compute/repair/core/segment_balance.h"
#include "compute/repair/repair_registers.h"
#include "quorum/base/prng.h"
#include "quorum/sets/membership_change.h"

namespace hexad::compute {
namespace {

// n1 and n2 are in zone a, n3 and n4 in b, n5 and n6 in c. They hold three PGs. n7 is new in zone c.
class SpreadTest : public ::testing::Test {
 protected:
  using State = SpreadStatus::State;
  using Kind = DecideStep::Kind;
  static constexpr uint64_t kPgBytes = 1000;

  SpreadTest() {
    view_.cluster = ClusterId(9);
    view_.orders.emplace();
    view_.catalog.emplace();
    for (int n = 1; n <= 7; ++n) AddNode(n, static_cast<char>('a' + std::min((n - 1) / 2, 2)));
    for (int n = 1; n <= 6; ++n) view_.founders.push_back({Id(n), Disk(n).az, Disk(n).incarnation});
    for (int pg = 0; pg < 3; ++pg) AddPg(5, 6);
  }

  static NodeId Id(int n) { return NodeId("n" + std::to_string(n)); }
  quorum::DiskReport& Disk(int n) { return view_.reports.at(Id(n)); }
  NodeOrder& Order(int n) { return view_.orders.value()[Id(n)]; }  // NOLINT: it is set
  void AddNode(int n, char az) {
    quorum::DiskReport& disk = view_.reports[Id(n)];
    disk.node = Id(n);
    disk.az = view_.nodes[Id(n)] = AzId(std::string(1, az));
    disk.incarnation = Incarnation(n);
    disk.cluster = view_.cluster;
    order_.nodes.insert(Id(n));
  }
  void AddPg(int first_in_c, int second_in_c) {
    quorum::Membership pg;
    pg.pg = PgId(pgs_.size() + 1);
    for (const int n : {1, 2, 3, 4, first_in_c, second_in_c}) {
      pg.members.push_back({Id(n), Disk(n).az, Disk(n).incarnation});
    }
    Install(pg);
  }
  // A learner has caught up, and is complete in the joint configuration unless `learner_is_slow_`.
  void Install(const quorum::Membership& pg) {
    pgs_[pg.pg] = pg;
    const TimelineId timeline(pg.pg.value());
    view_.catalog.value().named[timeline] = {"volume", pg.pg};  // NOLINT: it is set
    for (auto& [node, disk] : view_.reports) {
      std::erase_if(disk.segments, [&](const auto& old) { return old.membership.pg == pg.pg; });
      const auto index = pg.IndexOf(node);
      if (!index.has_value()) continue;
      disk.segments.push_back({pg, {}, 1, std::nullopt, kPgBytes});
      disk.segments.back().copies.emplace_back().timeline = timeline;
      const quorum::Replacement* change = pg.Joining(*index);
      if (change == nullptr || (change->both && !learner_is_slow_)) continue;
      disk.segments.back().fill.emplace().caught_up = true;
    }
  }

  RepairPlan Plan() { return watch_.Plan(view_, AssessHealth(view_), now_); }
  // Carries out one plan, and returns its decisions.
  std::vector<Kind> Turn() {
    std::vector<Kind> kinds;
    for (const RepairStep& step : Plan().steps) {
      if (const auto* spread = std::get_if<SpreadStep>(&step)) view_.spread = spread->next;
      if (const auto* heal = std::get_if<HealStep>(&step)) {
        for (auto& [node, disk] : view_.reports) quorum::MergeVoters(disk.voters, {heal->voter});
        view_.reports.at(heal->voter.holder()).seat = heal->voter.seat;
      }
      if (const auto* decide = std::get_if<DecideStep>(&step)) {
        Install(decide->next);
        kinds.push_back(decide->kind);
      }
    }
    return kinds;
  }
  void RunUntil(Kind kind) {
    for (int turn = 0; turn < 10; ++turn) {
      if (std::ranges::count(Turn(), kind) > 0) return;
    }
    FAIL() << "no such decision";
  }
  void StartAndRunUntil(Kind kind) {
    view_.spread = order_;
    RunUntil(kind);
  }
  // Returns the number of handovers.
  size_t RunToTheEnd() {
    size_t moves = 0;
    for (int turn = 0; turn < 1000 && view_.spread.has_value(); ++turn) {
      moves += static_cast<size_t>(std::ranges::count(Turn(), Kind::kHandOver));
    }
    EXPECT_EQ(view_.spread, std::nullopt);
    return moves;
  }
  void ExpectPaused(State state) {
    view_.spread = order_;
    for (int turn = 0; turn < 3; ++turn) Turn();
    EXPECT_EQ(Plan().spread.state, state);
    EXPECT_EQ(view_.spread, order_);
  }
  size_t Segments(int n) { return Disk(n).segments.size(); }

  ClusterView view_;
  SpreadOrder order_;
  std::map<PgId, quorum::Membership> pgs_;
  bool learner_is_slow_ = false;
  Instant now_;
  RepairWatch watch_;
};

TEST_F(SpreadTest, NothingMovesWithoutAnOrder) {
  for (int turn = 0; turn < 3; ++turn) EXPECT_THAT(Plan().steps, ::testing::IsEmpty());
  const ClusterHealth health = AssessHealth(view_);
  EXPECT_TRUE(SegmentBalance(view_, health, order_.nodes).IsLopsided());
}

TEST_F(SpreadTest, EndsWhenTheZoneIsEven) {
  view_.spread = order_;
  EXPECT_EQ(Plan().spread.moves_left, 2U);
  EXPECT_EQ(RunToTheEnd(), 2U);
  for (const int n : {5, 6, 7}) EXPECT_EQ(Segments(n), 2U);
  view_.spread = order_;
  EXPECT_EQ(RunToTheEnd(), 0U);
}

TEST_F(SpreadTest, RandomPlacementsNeedExactlyThePredictedMoves) {
  for (int n = 8; n <= 12; ++n) AddNode(n, 'c');
  Prng prng(1);
  for (int round = 0; round < 12; ++round) {
    const int first = 5 + static_cast<int>(prng.Below(7));
    for (uint64_t pgs = prng.Below(6); pgs > 0; --pgs) AddPg(first, 12);
    view_.spread = order_;
    const size_t predicted = Plan().spread.moves_left;
    EXPECT_EQ(RunToTheEnd(), predicted);
    for (int n = 5; n <= 12; ++n) {
      EXPECT_GE(Segments(n), 2 * pgs_.size() / 8);
      EXPECT_LE(Segments(n), (2 * pgs_.size() + 7) / 8);
    }
  }
}

TEST_F(SpreadTest, SkipsDrainedNodesAndThoseAddedLater) {
  Order(7).drained = true;
  view_.spread = order_;
  AddNode(8, 'c');
  EXPECT_EQ(RunToTheEnd(), 0U);
}

TEST_F(SpreadTest, DoesNotFillASmallDisk) {
  Disk(7).free_bytes = 2 * kPgBytes - 1;
  view_.spread = order_;
  EXPECT_EQ(RunToTheEnd(), 0U);
  Disk(5).free_bytes = kPgBytes / 2;  // now the source is worse off
  view_.spread = order_;
  EXPECT_EQ(RunToTheEnd(), 1U);
}

TEST_F(SpreadTest, MovesNothingToADiskThatCorruptsWrites) {
  Disk(7).corrupts_writes = true;
  view_.spread = order_;
  EXPECT_EQ(RunToTheEnd(), 0U);
}

TEST_F(SpreadTest, WaitsForAHold) {
  Order(1).held_until = CommitTime(1);
  ExpectPaused(State::kNodeHeld);
}

TEST_F(SpreadTest, WaitsForANodeThatIsDown) {
  view_.reports.erase(Id(7));
  ExpectPaused(State::kNodeDown);
}

TEST_F(SpreadTest, WaitsForAnUnhealthyCopy) {
  Disk(1).disk_full = true;
  ExpectPaused(State::kAfterRepairs);
}

TEST_F(SpreadTest, WaitsForADrainThatIsStuck) {
  Order(1).drained = true;
  ExpectPaused(State::kAfterRepairs);
}

TEST_F(SpreadTest, ChoosesAMoveOnlyFromReportsThatAreNewerThanTheOrder) {
  view_.spread = order_;
  EXPECT_THAT(Plan().steps, ::testing::IsEmpty());
  EXPECT_THAT(Plan().steps, ::testing::SizeIs(1));
}

TEST_F(SpreadTest, ASlowCopyIsNotCancelled) {
  StartAndRunUntil(Kind::kStartFilling);
  Disk(7).segments.at(0).fill.emplace();
  for (int hour = 0; hour < 3; ++hour) {
    now_ = now_ + Duration::Seconds(3600);
    EXPECT_THAT(Turn(), ::testing::IsEmpty());
  }
}

TEST_F(SpreadTest, ARepairCancelsTheMove) {
  AddNode(8, 'a');
  order_.nodes.erase(Id(8));
  StartAndRunUntil(Kind::kStartFilling);
  Disk(7).segments.at(0).fill.emplace();
  Order(1).drained = true;
  RunUntil(Kind::kTakeBack);
  EXPECT_EQ(Segments(7), 0U);
  EXPECT_EQ(RunToTheEnd(), 3U + 2U);
  EXPECT_EQ(Segments(1), 0U);
}

TEST_F(SpreadTest, NoJointConfigurationWhileAMemberIsDown) {
  StartAndRunUntil(Kind::kStartFilling);
  view_.reports.erase(Id(1));
  EXPECT_THAT(Turn(), ::testing::IsEmpty());
  now_ = now_ + kBlockedMoveTimeout;
  EXPECT_THAT(Turn(), ::testing::ElementsAre(Kind::kTakeBack));
}

TEST_F(SpreadTest, LosingTheLearnerEndsTheJointConfigurationAtOnce) {
  StartAndRunUntil(Kind::kCountBoth);
  view_.reports.erase(Id(7));
  EXPECT_THAT(Turn(), ::testing::ElementsAre(Kind::kTakeBack));
}

TEST_F(SpreadTest, AMoveContinuesIfItsSourceIsLost) {
  StartAndRunUntil(Kind::kStartFilling);
  view_.reports.erase(Id(5));
  RunUntil(Kind::kHandOver);
}

TEST_F(SpreadTest, StopsIfNoMoveCanFinish) {
  learner_is_slow_ = true;
  view_.spread = order_;
  for (uint32_t attempt = 0; attempt < kMaxCancelledMoves; ++attempt) {
    RunUntil(Kind::kCountBoth);
    EXPECT_THAT(Turn(), ::testing::IsEmpty());
    now_ = now_ + kBlockedMoveTimeout;
    EXPECT_THAT(Turn(), ::testing::ElementsAre(Kind::kTakeBack));
  }
  for (int turn = 0; turn < 5; ++turn) EXPECT_THAT(Turn(), ::testing::IsEmpty());
  EXPECT_EQ(Plan().spread.state, State::kStopped);
}

TEST_F(SpreadTest, TheOrderSurvivesItsEncoding) {
  EXPECT_EQ(DecodeOrders(EncodeOrders({})).value().spread, std::nullopt);
  EXPECT_EQ(DecodeOrders(EncodeOrders({{}, order_})).value().spread, order_);
  order_.move = SegmentMove{PgId(3), MembershipEpoch(4), Id(5), Id(7)};
  order_.cancelled = 2;
  EXPECT_EQ(DecodeOrders(EncodeOrders({{}, order_})).value().spread, order_);
}

}  // namespace
}  // namespace hexad::compute
