// Cases of the scaler that the simulator (--endpoint) does not draw, and the meter that feeds it.
#include "servers/core/replica_scaler.h"

#include <gtest/gtest.h>

#include <utility>

#include "quorum/base/prng.h"
#include "servers/core/load_meter.h"

namespace hexad::servers {
namespace {

class ReplicaScalerTest : public testing::Test {
 protected:
  // Returns the wanted number afterwards.
  int Hold(int seconds, const ReadLoad& load) {
    for (int i = 0; i < seconds; ++i) {
      now_ = now_ + Duration::Seconds(1);
      scaler_.Step(load, now_, 0, scaling_);
    }
    return scaling_.wanted;
  }

  ReplicaScaler scaler_;
  control::ReplicaScaling scaling_{.min = 0, .max = 4, .wanted = 2};
  Instant now_;
};

TEST_F(ReplicaScalerTest, AddsAfterTenBusySecondsAndThenWaitsForThatReplica) {
  const ReadLoad busy{{{1, 200}, {2, 450}}, true};
  EXPECT_EQ(Hold(10, busy), 2);
  EXPECT_EQ(Hold(1, busy), 3);
  EXPECT_EQ(
      DescribeDecision(scaling_.decisions.at(0)),
      "added replica 3, because each replica was busy for 10 s, with 6.5 queries in progress");
  EXPECT_EQ(Hold(1'000, busy), 3);
}

TEST_F(ReplicaScalerTest, AShortBurstNeitherAddsNorKeepsAReplica) {
  for (int minute = 0; minute < 5; ++minute) {
    EXPECT_EQ(Hold(1, {{{1, 200}, {2, 200}}, true}), 2);
    EXPECT_EQ(Hold(59, {{{1, 0}, {2, 0}}, true}), 2);
  }
  EXPECT_EQ(Hold(1, {{{1, 0}, {2, 0}}, true}), 1);
  EXPECT_EQ(DescribeDecision(scaling_.decisions.at(0)),
            "retired replica 2, because at most 0.4 queries were in progress for 5 minutes");
}

TEST_F(ReplicaScalerTest, KeepsTheOnlyReplicaThatServes) {
  EXPECT_EQ(Hold(1'000, {{{2, 0}}, true}), 2);
}

TEST_F(ReplicaScalerTest, TheLoadOfARetiredReplicaStillCounts) {
  EXPECT_EQ(Hold(1'000, {{{1, 0}, {2, 0}, {3, 100}}, true}), 2);
}

TEST(LoadMeter, AgreesWithACountForEachMillisecond) {
  Prng random(1);
  endpoint::LoadMeter meter;
  uint32_t queries = 0;
  uint32_t sum = 0;
  uint32_t expected = 0;
  for (int64_t ms = 0; ms < 200'000; ++ms) {
    const Instant now = Instant() + Duration::Millis(ms);
    if (ms % 1'000 == 0) expected = std::exchange(sum, 0) / 10;
    if (random.OneIn(ms < 100'000 ? 10 : 2'000)) {
      const bool begins = queries == 0 || random.OneIn(2);
      begins ? meter.BeginQuery(now) : meter.EndQuery(now);
      queries = begins ? queries + 1 : queries - 1;
    }
    sum += queries;
    ASSERT_EQ(meter.Load(now), expected) << ms;
  }
}

}  // namespace
}  // namespace hexad::servers
