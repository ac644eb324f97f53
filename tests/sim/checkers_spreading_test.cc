// The checker "I20 spreading", on histories that are written by hand.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "quorum/sets/membership_change.h"
#include "tests/sim/checkers/spreading.h"
#include "tests/sim/history.h"

namespace hexad::sim {
namespace {

// Three PGs on n1 to n6. With n7 in zone c, the minimum is two moves.
class SpreadHistory : public History {
 public:
  SpreadHistory()
      : History([](const auto& disks) {
          return std::make_unique<SpreadingChecker>(disks->memberships());
        }) {
    for (size_t i = 0; i < pgs_.size(); ++i) {
      pgs_[i] = OnePg().pgs.front();
      pgs_[i].pg = PgId(kPg.value() + i);
      Tell(MembershipTold{&pgs_[i]});
    }
    for (const quorum::Member& member : pgs_[0].members) zones_[member.node] = member.az;
    zones_[NameOfNode(6)] = AzId("c");
  }

  // The PG's last place moves to this node.
  void Begin(size_t index, NodeIndex to) {
    quorum::Membership& pg = pgs_[index];
    const compute::SpreadOrder order{
        {}, compute::SegmentMove{pg.pg, pg.epoch, pg.members[5].node, NameOfNode(to)}};
    Tell(SpreadProposed{&order, &zones_});
    const quorum::Member learner{NameOfNode(to), AzId("c"), Incarnation(kFirstIncarnation + to)};
    pg = quorum::StartFilling(pg, 5, learner).value();
    Tell(MembershipTold{&pg});
  }
  void Move(size_t index, NodeIndex to) {
    Begin(index, to);
    for (const auto step : {quorum::CountBoth, quorum::HandOver}) {
      pgs_[index] = step(pgs_[index], 5);
      Tell(MembershipTold{&pgs_[index]});
    }
  }

 private:
  std::array<quorum::Membership, 3> pgs_;
  std::map<NodeId, AzId> zones_;
};

TEST(Spreading, MovesDoNotOverlap) {
  SpreadHistory history;
  history.Begin(0, 6);
  history.Begin(1, 6);
  EXPECT_THAT(history.failure(), testing::HasSubstr("PG 71 moves while PG 70"));
}

TEST(Spreading, MovesAreLimitedToOneAndAHalfTimesTheMinimum) {
  SpreadHistory history;
  for (const NodeIndex to : {6, 5, 6}) history.Move(0, to);
  EXPECT_THAT(history.failure(), testing::HasSubstr("accepted"));
  history.Move(0, 5);
  EXPECT_THAT(history.failure(), testing::HasSubstr("4 segments moved; the minimum is 2"));
}

}  // namespace
}  // namespace hexad::sim
