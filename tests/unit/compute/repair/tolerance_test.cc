#include "compute/repair/core/tolerance.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <bit>
#include <random>
#include <string>
#include <vector>

#include "quorum/sets/membership_change.h"

namespace hexad::compute {
namespace {

// Eight nodes; node i is in zone i % 3. A set of nodes is a bit mask.
class ToleranceTest : public testing::Test {
 protected:
  static constexpr int kNodeCount = 8;

  static NodeId Id(int node) { return NodeId(std::to_string(node)); }
  static uint32_t Bit(const NodeId& node) { return 1U << std::stoi(node.value()); }
  static uint32_t Zone(int zone) { return (0b1001001U << zone) & 0xffU; }

  void Form(int founders) {
    health_ = {};
    for (int i = 0; i < kNodeCount; ++i) {
      NodeHealth& node = health_.nodes[Id(i)];
      node.az = AzId(std::to_string(i % 3));
      if (i >= founders) continue;
      node.founder = node.votes = true;
      node.seat = Id(i);
      health_.founders.push_back({Id(i), node.az, Incarnation(1)});
    }
    // Enough keys to meet every placement.
    registers_.clear();
    for (uint64_t key = 0; key < 100; ++key) {
      const auto acceptors = quorum::PlaceSegments(key, health_.founders, 6).value();
      uint32_t seats = 0;
      for (const quorum::Member& acceptor : acceptors) seats |= Bit(acceptor.node);
      registers_.insert(seats);
    }
  }

  quorum::Member Disk(int node) { return {Id(node), health_.nodes[Id(node)].az, Incarnation(1)}; }

  // On nodes 0 to 5. At stage 1, node 6 is a learner for node 0; stage 2 is the joint configuration.
  PgHealth& AddPg(uint64_t stage = 0) {
    PgHealth& pg = health_.pgs.emplace_back();
    pg.membership.pg = PgId(health_.pgs.size());
    for (int i = 0; i < 6; ++i) pg.membership.members.push_back(Disk(i));
    if (stage > 0) pg.membership = quorum::StartFilling(pg.membership, 0, Disk(6)).value();
    if (stage > 1) pg.membership = quorum::CountBoth(pg.membership, 0);
    pg.members.resize(pg.membership.members.size());
    for (MemberHealth& member : pg.members) member.all_copies = CopyState::kHealthy;
    pg.whole = quorum::MemberSet::FirstN(static_cast<int>(pg.members.size()));
    return pg;
  }

  void DrawCluster(std::mt19937_64& random) {
    const int founders = 6 + static_cast<int>(random() % 3);
    Form(founders);
    if (founders < 8 && random() % 2 == 0) std::swap(health_.nodes[Id(1)], health_.nodes[Id(7)]);
    for (auto& [id, node] : health_.nodes) node.votes = node.votes && random() % 10 != 0;
    for (int pgs = 0; pgs < 2; ++pgs) {
      PgHealth& pg = AddPg(random() % 3);
      for (int i = 0; i < std::ssize(pg.members); ++i) {
        const auto state = static_cast<CopyState>(2 + random() % 6);
        if (random() % 4 != 0) continue;
        if (state == CopyState::kAbsent) pg.whole.Remove(i);
        if (state == CopyState::kAbsent || state == CopyState::kFull) {
          pg.members[i].all_copies = state;
        } else {
          pg.members[i].faults[TimelineId(1 + random() % 2)] = {
              .state = state, .readable = state != CopyState::kMissing};
        }
      }
    }
  }

  // The reference model counts every register, and every set of every timeline.
  bool ModelSurvives(uint32_t lost, Access access) const {
    const int need = access == Access::kWrite ? 4 : 3;
    uint32_t seats = 0;
    for (const auto& [id, node] : health_.nodes) {
      if (node.votes && (lost & Bit(id)) == 0) seats |= Bit(node.seat);
    }
    int fewest = 6;
    for (const uint32_t placed : registers_)
      fewest = std::min(fewest, std::popcount(placed & seats));
    for (const PgHealth& pg : health_.pgs) {
      for (const TimelineId timeline : {TimelineId(1), TimelineId(2)}) {
        uint32_t good = 0;
        for (size_t i = 0; i < pg.members.size(); ++i) {
          const CopyState state = pg.members[i].StateOf(timeline);
          const bool stored = state != CopyState::kAbsent && state != CopyState::kMissing;
          if (access == Access::kWrite ? state == CopyState::kHealthy : stored) good |= 1U << i;
        }
        fewest = std::min(fewest, std::popcount(good & ~lost & 0b0111111U));
        const bool joint = !pg.membership.replacing.empty() && pg.membership.replacing[0].both;
        if (joint) fewest = std::min(fewest, std::popcount(good & ~lost & 0b1111110U));
      }
    }
    return fewest >= need;
  }

  int ModelNodesToSpare(uint32_t lost, Access access) const {
    int spare = kNodeCount;
    for (uint32_t more = 0; more < 1U << kNodeCount; ++more) {
      if (std::popcount(more) <= spare && !ModelSurvives(lost | more, access))
        spare = std::popcount(more) - 1;
    }
    return spare;
  }

  ClusterHealth health_;
  std::set<uint32_t> registers_;
};

TEST_F(ToleranceTest, MatchesTheReferenceModel) {
  std::mt19937_64 random(1);
  std::set<int> results;
  for (int round = 0; round < 200; ++round) {
    SCOPED_TRACE(round);
    DrawCluster(random);
    for (const Access access : {Access::kRead, Access::kWrite}) {
      int after_zone = kNodeCount;
      for (int zone = 0; zone < 3; ++zone) {
        after_zone = std::min(after_zone, ModelNodesToSpare(Zone(zone), access));
      }
      const Tolerance tolerance = CanLose(health_, access);
      ASSERT_EQ(tolerance.nodes, ModelNodesToSpare(0, access));
      ASSERT_EQ(tolerance.az, after_zone >= 0);
      ASSERT_EQ(SlackLeft(health_, {}, access).az_plus_nodes, after_zone);
      results.insert(tolerance.nodes);
      const NodeId a = Id(static_cast<int>(random() % kNodeCount));
      const NodeId b = Id(static_cast<int>(random() % kNodeCount));
      ASSERT_EQ(Survives(health_, {a, b}, access), ModelSurvives(Bit(a) | Bit(b), access));
    }
  }
  EXPECT_EQ(results, std::set({-1, 0, 1, 2, 3}));
}

TEST_F(ToleranceTest, MissingVotesLimitSixHealthyCopies) {
  Form(6);
  AddPg();
  EXPECT_EQ(CanLose(health_, Access::kWrite).nodes, 2);
  health_.nodes[Id(0)].votes = health_.nodes[Id(1)].votes = false;
  EXPECT_EQ(CanLose(health_, Access::kWrite).nodes, 0);
  EXPECT_FALSE(Survives(health_, {Id(2)}, Access::kWrite));
}

TEST_F(ToleranceTest, AVanishedVolumeIsALostQuorum) {
  Form(6);
  health_.vanished = {"main"};
  EXPECT_EQ(CanLose(health_, Access::kRead).nodes, -1);
}

TEST_F(ToleranceTest, OnlyTheGivenStatesAreAssumedToHeal) {
  Form(6);
  PgHealth& pg = AddPg();
  pg.members[0].faults[TimelineId(1)].state = CopyState::kBehind;
  pg.members[1].faults[TimelineId(1)].state = CopyState::kDamaged;
  pg.members[2].all_copies = CopyState::kMissing;
  pg.whole.Remove(2);
  EXPECT_EQ(CanLose(health_, Access::kWrite).nodes, -1);
  AssumeHealed({CopyState::kBehind, CopyState::kMissing}, health_);
  EXPECT_EQ(CanLose(health_, Access::kWrite).nodes, 1);
  EXPECT_EQ(CanLose(health_, Access::kRead).nodes, 3);
}

}  // namespace
}  // namespace hexad::compute
