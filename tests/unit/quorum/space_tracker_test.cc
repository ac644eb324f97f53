#include "quorum/writer/space_tracker.h"

#include <gtest/gtest.h>

#include <string>

namespace hexad::quorum {
namespace {

NodeId NumberedNode(uint64_t number) { return NodeId(std::to_string(number)); }

Membership SixNodesFrom(uint64_t first) {
  Membership pg;
  for (uint64_t i = first; i < first + 6; ++i)
    pg.members.push_back({NumberedNode(i), AzId("a"), Incarnation(i)});
  return pg;
}

TEST(SpaceTracker, TakesTheFourthHighestOfTheConnectedNodesInTheWorstPg) {
  const std::vector<Membership> pgs = {SixNodesFrom(3), SixNodesFrom(1)};
  SpaceTracker tracker;
  for (uint64_t i = 1; i <= 8; ++i) {
    tracker.Report(NumberedNode(i), {100 + i, 100}, pgs,
                   Instant() + Duration::Seconds(static_cast<int64_t>(i)));
    ASSERT_EQ(tracker.headroom().has_value(), i >= 6);
  }
  EXPECT_EQ(tracker.headroom()->until_low, 3U);
  EXPECT_EQ(tracker.headroom()->until_full, 53U);
  tracker.NodeDown(NumberedNode(6), pgs);
  tracker.NodeDown(NumberedNode(5), pgs);
  EXPECT_EQ(tracker.headroom().value().until_low, 1U);
  tracker.NodeDown(NumberedNode(4), pgs);
  EXPECT_FALSE(tracker.headroom().has_value());
}

TEST(SpaceTracker, AnAckWithoutSpaceSetsNoLimit) {
  const std::vector<Membership> pgs = {SixNodesFrom(1)};
  SpaceTracker tracker;
  for (uint64_t i = 1; i <= 6; ++i) tracker.Report(NumberedNode(i), {}, pgs, Instant());
  for (uint64_t i = 1; i <= 3; ++i) {
    EXPECT_EQ(tracker.headroom().value().until_low, UINT64_MAX);
    tracker.Report(NumberedNode(i), {0, 100}, pgs, Instant());
  }
  EXPECT_EQ(tracker.headroom().value().state(), SpaceState::kFull);
}

TEST(SpaceTracker, AFullNodeAmongTheFirstFourCountsOnlyIfTheOthersStayAway) {
  const std::vector<Membership> pgs = {SixNodesFrom(1)};
  SpaceTracker tracker;
  tracker.Report(NumberedNode(1), {0, 100}, pgs, Instant());
  for (uint64_t i = 2; i <= 4; ++i) tracker.Report(NumberedNode(i), {200, 100}, pgs, Instant());
  EXPECT_EQ(tracker.headroom().value().until_low, 100U);
  tracker.Report(NumberedNode(1), {0, 100}, pgs, Instant() + SpaceTracker::kGrace);
  EXPECT_EQ(tracker.headroom().value().state(), SpaceState::kFull);
}

}  // namespace
}  // namespace hexad::quorum
