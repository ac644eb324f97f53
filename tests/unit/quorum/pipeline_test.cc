// Boxcars overlap where a round is mostly network, and only there.
#include "quorum/writer/pipeline.h"

#include <gtest/gtest.h>

namespace hexad::quorum {
namespace {

constexpr Duration Us(int64_t micros) { return Duration::Micros(micros); }
constexpr Instant kSealed(1'000'000);

class PipelineTest : public testing::Test {
 protected:
  // A commit arrives after so many percent of each round.
  void Rounds(int count, int64_t round_us, int64_t network_us, int64_t percent = 50) {
    for (int i = 0; i < count; ++i) {
      pipeline_.MtrArrived(1, now_ + Us(round_us * percent / 100));
      now_ = now_ + Us(round_us);
      pipeline_.RoundEnded(Us(round_us), Us(network_us), now_);
    }
  }
  Instant Slot(size_t in_flight = 1, Instant line_ends = {}) const {
    return pipeline_.NextSlot(in_flight, kSealed, line_ends);
  }

  Instant now_;
  Pipeline pipeline_{Us(750)};
};

TEST_F(PipelineTest, TheGapIsWhatARoundTakesBesidesTheNetwork) {
  Rounds(10, 2600, 2000);
  EXPECT_EQ(Slot(), kSealed + Us(600));
  EXPECT_EQ(Slot(Pipeline::kMaxBoxcars - 1), kSealed + Us(600));
  EXPECT_EQ(Slot(Pipeline::kMaxBoxcars), Instant::Never());
}

TEST_F(PipelineTest, NothingOverlapsOnLoopbackOnASlowDiskOrWithoutAMeasurement) {
  Rounds(50, 400, 300);
  EXPECT_EQ(Slot(), Instant::Never());
  Rounds(50, 5000, 2000);
  EXPECT_EQ(Slot(), Instant::Never());
  Rounds(50, 2600, 2000);
  pipeline_.RoundEnded(Us(2600), std::nullopt, now_);
  EXPECT_EQ(Slot(), Instant::Never());
}

TEST_F(PipelineTest, AClosedLoopEndsTheOverlap) {
  Rounds(50, 2600, 2000);
  Rounds(20, 2600, 2000, /*percent=*/5);
  EXPECT_EQ(Slot(), Instant::Never());
  Rounds(50, 2600, 2000);
  EXPECT_EQ(Slot(), kSealed + Us(600));
}

TEST_F(PipelineTest, ARarePauseRevealsAClosedLoopThatTheOverlapHid) {
  Rounds(Pipeline::kRoundsPerPause, 2600, 2000);
  EXPECT_TRUE(pipeline_.overlaps());
  Rounds(1, 2600, 2000);
  for (int round = 0; round < 20; ++round) {
    EXPECT_FALSE(pipeline_.overlaps()) << round;
    Rounds(1, 2600, 2000, /*percent=*/10);
  }
}

TEST_F(PipelineTest, ALineThatOutlastsARoundGetsNoSlot) {
  Rounds(10, 2600, 2000);
  EXPECT_EQ(Slot(1, kSealed + Us(3200)), kSealed + Us(600));
  EXPECT_EQ(Slot(1, kSealed + Us(3201)), Instant::Never());
}

TEST_F(PipelineTest, FewBoxcarsSpreadOverALongRoundTrip) {
  Rounds(10, 70'000, 69'900);
  EXPECT_EQ(Slot(), kSealed + Us(10'000));
}

TEST_F(PipelineTest, OneStalledRoundDoesNotEndTheOverlap) {
  Rounds(50, 2600, 2000);
  Rounds(1, 500'000, 2000);
  EXPECT_LT(Slot(), kSealed + Us(1100));
}

TEST(NetworkTime, FallsAtOnceAndRisesWithinTwoWindows) {
  NetworkTime network;
  EXPECT_EQ(network.shortest(), std::nullopt);
  Instant now;
  network.Add(Us(20'000), now);
  network.Add(Us(2000), now);
  network.Add(Us(3000), now);
  EXPECT_EQ(network.shortest(), Us(2000));
  for (const int64_t expected : {2000, 20'000}) {
    now = now + NetworkTime::kWindow;
    network.Add(Us(20'000), now);
    EXPECT_EQ(network.shortest(), Us(expected));
  }
}

}  // namespace
}  // namespace hexad::quorum
