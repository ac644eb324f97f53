// When a boxcar leaves: at once if nothing is on its way, and together with those who come again.
#include "quorum/writer/seal_pacer.h"

#include <gtest/gtest.h>

#include "quorum/writer/commit_line.h"

namespace hexad::quorum {
namespace {

constexpr Duration kLongest = Duration::Millis(2);
const CommitLine kNoLine;

Instant At(int64_t micros) { return Instant(micros * 1000); }

// One that ends then.
CommitLine LineTo(int64_t micros) {
  CommitLine line;
  line.Committed(/*behind=*/1, At(micros - 200));
  line.Committed(/*behind=*/1, At(micros - 100));
  return line;
}

TEST(SealPacer, AnIdleLaneNeverWaits) {
  SealPacer pacer(kLongest);
  EXPECT_TRUE(pacer.MayLeave(1, kNoLine, At(0)));
  pacer.Left();
  pacer.QuorumReached(1, /*open=*/0, At(0), At(1000));  // a client alone
  EXPECT_EQ(pacer.deadline(), Instant::Never());
  EXPECT_TRUE(pacer.MayLeave(1, kNoLine, At(1000)));
}

TEST(SealPacer, WaitsForMostOfWhatArrived_ARoundsTimeAtTheLongest) {
  SealPacer pacer(kLongest);
  pacer.QuorumReached(8, 8, At(0), At(1000));
  EXPECT_EQ(pacer.deadline(), At(2000));
  EXPECT_FALSE(pacer.MayLeave(8, kNoLine, At(1000)));
  EXPECT_FALSE(pacer.MayLeave(14, kNoLine, At(1400)));
  EXPECT_TRUE(pacer.MayLeave(15, kNoLine, At(1400)));
  EXPECT_EQ(pacer.deadline(), Instant::Never());

  pacer.QuorumReached(8, 8, At(2000), At(3000));
  EXPECT_FALSE(pacer.MayLeave(8, kNoLine, At(3999)));
  EXPECT_TRUE(pacer.MayLeave(8, kNoLine, At(4000)));
}

TEST(SealPacer, ASlowRoundIsNoReasonToWaitForLong) {
  SealPacer pacer(kLongest);
  pacer.QuorumReached(1, 1, At(0), At(900'000));  // it was sent again
  EXPECT_EQ(pacer.deadline(), At(900'000) + kLongest);
}

// Where as many come all the time, waiting for them brings nothing.
TEST(SealPacer, WhatComesAnywayIsNotWorthAWait) {
  SealPacer pacer(kLongest);
  pacer.QuorumReached(8, 8, At(0), At(1000));
  EXPECT_TRUE(pacer.MayLeave(16, kNoLine, At(1900)));
  pacer.QuorumReached(8, 8, At(1900), At(2900));
  EXPECT_TRUE(pacer.MayLeave(8, kNoLine, At(2900)));
}

TEST(SealPacer, CanBeTurnedOff) {
  SealPacer pacer{Duration()};
  pacer.QuorumReached(1, 1, At(0), At(1000));
  EXPECT_TRUE(pacer.MayLeave(1, kNoLine, At(1000)));
}

// Nobody comes again: the k-th wait in vain is followed by 2^(k-1) rounds without one, up to 64.
TEST(SealPacer, WaitsInVainBecomeRare_UntilOneIsWorthIt) {
  SealPacer pacer(kLongest);
  int64_t now = 0;
  const auto waits = [&] {
    now += 2000;
    pacer.QuorumReached(1, 1, At(now - 1000), At(now));
    return !pacer.MayLeave(1, kNoLine, At(now));
  };
  for (int without : {1, 2, 4, 8, 16, 32, 64, 64, 64}) {
    ASSERT_TRUE(waits());
    EXPECT_TRUE(pacer.MayLeave(1, kNoLine, pacer.deadline()));
    for (int round = 0; round < without; ++round) ASSERT_FALSE(waits()) << without;
  }
  ASSERT_TRUE(waits());
  EXPECT_TRUE(pacer.MayLeave(2, kNoLine, At(now + 1)));
  ASSERT_TRUE(waits());
  EXPECT_TRUE(pacer.MayLeave(1, kNoLine, pacer.deadline()));
  ASSERT_FALSE(waits());
  ASSERT_TRUE(waits()) << "one success, and it starts anew";
}

// A round takes 500 us; the line must not run dry while the boxcar is on its way.
TEST(SealPacer, WaitsForALineThatLastsForLongerThanARound) {
  SealPacer pacer(kLongest);
  pacer.QuorumReached(1, /*open=*/0, At(500), At(1000));
  EXPECT_FALSE(pacer.MayLeave(1, LineTo(2000), At(1000)));
  EXPECT_EQ(pacer.deadline(), At(1500));
  EXPECT_FALSE(pacer.MayLeave(2, LineTo(2100), At(1500))) << "one more has come to the line";
  EXPECT_EQ(pacer.deadline(), At(1600));
  EXPECT_TRUE(pacer.MayLeave(3, LineTo(2100), At(1600)));
  EXPECT_EQ(pacer.deadline(), Instant::Never());
}

TEST(SealPacer, ALineThatNeverEndsIsWaitedForAsLongAsAnything) {
  SealPacer pacer(kLongest);
  pacer.QuorumReached(8, /*open=*/8, At(500), At(1000));
  EXPECT_FALSE(pacer.MayLeave(100, LineTo(900'000), At(2999)));
  EXPECT_EQ(pacer.deadline(), At(1000) + kLongest);
  EXPECT_TRUE(pacer.MayLeave(100, LineTo(900'000), At(3000)));
}

// Until the first in line commits, nobody does: neither for those behind it nor for who was
// answered is anything held back.
TEST(SealPacer, WaitsForNobodyWhileTheLineStands) {
  SealPacer pacer(kLongest);
  pacer.QuorumReached(8, /*open=*/8, At(500), At(1000));
  CommitLine line = LineTo(9000);
  EXPECT_FALSE(pacer.MayLeave(8, line, At(1000)));
  line.Stands();
  EXPECT_TRUE(pacer.MayLeave(8, line, At(1000)));
  EXPECT_EQ(pacer.deadline(), Instant::Never());
}

TEST(CommitLine, EndsWhenTheLastInItHasCommittedAtItsPace) {
  CommitLine line;
  line.Committed(/*behind=*/0, At(100));
  line.Committed(/*behind=*/2, At(5000));  // the time before nobody stood in line says nothing
  EXPECT_EQ(line.ends(), At(5000));
  line.Committed(/*behind=*/3, At(5200));
  EXPECT_EQ(line.ends(), At(5800));
  line.Committed(/*behind=*/2, At(5800));
  EXPECT_EQ(line.ends(), At(6225)) << "a 32nd of each new gap counts";
  line.Committed(/*behind=*/0, At(6000));
  EXPECT_EQ(line.ends(), At(6000));
}

TEST(CommitLine, CountsForNothingForAWhileAfterItStood) {
  CommitLine line;
  int64_t now = 0;
  const auto commit = [&] {
    line.Committed(/*behind=*/5, At(now += 100));
    return line.ends() > At(now);
  };
  const auto stand = [&] {
    line.Stands();
    EXPECT_TRUE(line.stands());
    EXPECT_EQ(line.ends(), At(now));
  };
  commit();
  ASSERT_TRUE(commit());
  for (const int unheeded : {1, 2, 4, 8, 16, 32, 64, 64}) {
    stand();
    for (int i = 0; i < unheeded; ++i) ASSERT_FALSE(commit()) << unheeded;
    ASSERT_TRUE(commit());
    ASSERT_FALSE(line.stands());
  }
  for (int i = 0; i < 6; ++i) ASSERT_TRUE(commit());
  stand();
  ASSERT_FALSE(commit());
  ASSERT_TRUE(commit()) << "one that goes on is trusted again";
}

}  // namespace
}  // namespace hexad::quorum
