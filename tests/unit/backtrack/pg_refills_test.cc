// Which member gives its log to which: six members, of which four are a write quorum.
#include "backtrack/pg_refills.h"

#include <gtest/gtest.h>

#include <string>

namespace hexad::backtrack {
namespace {

constexpr Duration kRetryAfter = Duration::Millis(400);

class Refills : public ::testing::Test {
 protected:
  Refills() {
    for (int i = 1; i <= 6; ++i) {
      membership.members.push_back({NodeId("n" + std::to_string(i)), AzId("a"), Incarnation()});
    }
    held.membership = &membership;
    held.listed = quorum::MemberSet(0b111111);
    held.scl = {Lsn(9), Lsn(9), Lsn(9), Lsn(3), Lsn(7), Lsn(1)};
    held.tail = Lsn(9);
  }

  quorum::Membership membership;
  PgRefills::Held held;
  PgRefills refills{6, kRetryAfter};
  Instant now = Instant() + Duration::Seconds(1);
};

TEST_F(Refills, FillOnlyTheMembersThatAWriteQuorumLacks) {
  const auto fetches = refills.Plan(held, now);
  ASSERT_EQ(fetches.size(), 1u);
  EXPECT_EQ(fetches[0].target, 4) << "it lacks least";
  EXPECT_EQ(fetches[0].source, 0);
  EXPECT_TRUE(refills.Plan(held, now).empty()) << "that one is on its way";
  EXPECT_EQ(refills.Fetched(0, now), 4);
  EXPECT_EQ(refills.Fetched(0, now), std::nullopt) << "nobody waits for it";
}

TEST_F(Refills, APairThatFailedIsTriedLastAndNotAtOnce) {
  held.listed = quorum::MemberSet(0b010011);  // two sources and one target
  ASSERT_EQ(refills.Plan(held, now).at(0).source, 0);
  EXPECT_EQ(refills.Fetched(0, now), 4);
  refills.Stored(4, /*moved=*/false, now);
  ASSERT_EQ(refills.Plan(held, now).at(0).source, 1);
  refills.Refused(1, now);
  EXPECT_TRUE(refills.Plan(held, now).empty());
  EXPECT_EQ(refills.NextDeadline(now), now + kRetryAfter);
  EXPECT_EQ(refills.Plan(held, now + kRetryAfter).size(), 1u);
}

TEST_F(Refills, ASourceThatGivesNothingIsDoneWithoutOnlyIfTheOthersAreEnough) {
  held.scl[1] = held.scl[2] = Lsn(8);  // n1 alone has the last record
  for (int round = 0; round < 3; ++round, now = now + kRetryAfter) {
    EXPECT_FALSE(refills.CanDoWithoutSources(held, now));
    ASSERT_FALSE(refills.Plan(held, now).empty());
    refills.Stored(refills.Fetched(0, now).value(), /*moved=*/false, now);
  }
  EXPECT_EQ(refills.Faulty(held.Complete()), quorum::MemberSet(0b1));
  EXPECT_FALSE(refills.CanDoWithoutSources(held, now)) << "it may still recover";
  now = now + kRetryAfter * 3;
  EXPECT_TRUE(refills.CanDoWithoutSources(held, now));
  held.listed = quorum::MemberSet(0b000111);
  EXPECT_FALSE(refills.CanDoWithoutSources(held, now)) << "two others are no read quorum";
}

}  // namespace
}  // namespace hexad::backtrack
