#include "files/mount/lease/lease_deadline.h"

#include <gtest/gtest.h>

namespace hexad::compute::files {
namespace {

TEST(LeaseDeadline, IsPendingUntilItGetsAFutureDeadline) {
  const auto lease = LeaseDeadline::Create().value();
  lease->Extend(Instant(10), Instant(10));
  EXPECT_FALSE(lease->IsValid());
  EXPECT_FALSE(lease->HasExpired());
  lease->Extend(Instant(30), Instant(10));
  lease->Extend(Instant(20), Instant(10));
  EXPECT_EQ(lease->Remaining(Instant(25)).value().nanos(), 5);
}

TEST(LeaseDeadline, ALateRenewalDoesNotReviveIt) {
  const auto lease = LeaseDeadline::Create().value();
  lease->Extend(Instant(20), Instant(10));
  EXPECT_EQ(lease->Remaining(Instant(20)).value().nanos(), 0);
  lease->Extend(Instant::Never(), Instant(19));
  EXPECT_TRUE(lease->HasExpired());
}

}  // namespace
}  // namespace hexad::compute::files
