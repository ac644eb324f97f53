#include "replication/core/image_restarts.h"

#include <gtest/gtest.h>

namespace hexad::backup {
namespace {

TEST(ImageRestarts, OnlyAnErrorThatANewerLsnMayAvoidAbandonsAnImage) {
  EXPECT_TRUE(ImageRestarts().Abandons(absl::OutOfRangeError(""), Instant()));
  EXPECT_TRUE(ImageRestarts().Abandons(absl::AbortedError(""), Instant()));
  EXPECT_TRUE(ImageRestarts().Abandons(absl::DataLossError(""), Instant()));
  EXPECT_FALSE(ImageRestarts().Abandons(absl::UnavailableError(""), Instant()));
}

TEST(ImageRestarts, APageThatStaysDamagedCostsAboutOneImageADay) {
  const absl::Status damage = absl::DataLossError("");
  ImageRestarts restarts;
  Instant now;
  int abandoned = 0;
  for (int retry = 0; retry < 30 * 24 * 900; ++retry, now = now + Duration::Seconds(4)) {
    abandoned += restarts.Abandons(damage, now) ? 1 : 0;
  }
  EXPECT_EQ(abandoned, 37);
  EXPECT_FALSE(restarts.Abandons(damage, now));
  restarts.ImageCompleted();
  EXPECT_TRUE(restarts.Abandons(damage, now));
}

}  // namespace
}  // namespace hexad::backup
