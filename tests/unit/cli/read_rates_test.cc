// The console's line on where a writer's pages come from.
#include "cli/status/read_rates.h"

#include <gtest/gtest.h>

namespace hexad::cli {
namespace {

class ReadRatesTest : public ::testing::Test {
 protected:
  std::string After(int millis, const std::optional<compute::ReadStatistics>& reads) {
    now_ += std::chrono::milliseconds(millis);
    return rates_.Update(reads, now_);
  }

  ReadRates rates_;
  std::chrono::steady_clock::time_point now_;
  const compute::ReadStatistics few_{100, {10, 500}, {10, 9000}};
  const compute::ReadStatistics many_{4100, {610, 30'500}, {30, 49'000}};
};

TEST_F(ReadRatesTest, AreRatesAndMeansSinceTheLastSample) {
  EXPECT_EQ(After(0, few_), "");
  EXPECT_EQ(After(250, many_), "");
  const std::string text =
      "Pages read per second: 2,000 from memory, 300 from the cache file (0.05 ms), "
      "10 from the nodes (2.00 ms).";
  EXPECT_EQ(After(1750, many_), text);
  EXPECT_EQ(After(250, many_), text);
  EXPECT_EQ(After(750, many_), "") << "nothing was read";
}

TEST_F(ReadRatesTest, SpanNoRestartAndNoLongPause) {
  After(0, many_);
  EXPECT_EQ(After(1000, few_), "");
  EXPECT_NE(After(1000, many_), "");
  EXPECT_EQ(After(1, std::nullopt), "");
  After(1, few_);
  EXPECT_EQ(After(60'000, many_), "");
}

}  // namespace
}  // namespace hexad::cli
