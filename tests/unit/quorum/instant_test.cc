#include "quorum/base/instant.h"

#include <gtest/gtest.h>

namespace hexad {
namespace {

// Such as what is left of a timeout that has run out.
TEST(InstantTest, ANegativeDurationLeadsIntoThePast) {
  const volatile int64_t left = -30;  // not folded by the compiler
  EXPECT_EQ(Instant(100) + Duration::Nanos(left), Instant(70));
  EXPECT_EQ(Instant::Never() + Duration::Nanos(left), Instant::Never());
}

TEST(InstantTest, NothingLiesBeyondNever) {
  EXPECT_EQ(Instant(100) + (Instant::Never() - Instant(1)), Instant::Never());
}

}  // namespace
}  // namespace hexad
