// The lease checker, with histories that it must accept and reject.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "tests/sim/checkers/leases.h"

namespace hexad::sim {
namespace {

using testing::HasSubstr;

constexpr EpochId kHolderEpoch{1, 1};
constexpr EpochId kSuccessorEpoch{2, 2};

// Process 1 holds a lease until 100, and then these happen.
std::string LeaseViolation(const std::vector<Event>& events) {
  LeasesChecker checker;
  checker.See(TermBegan{1, kHolderEpoch, Instant(10)});
  checker.See(LeaseExtended{kHolderEpoch, Instant(100)});
  for (const Event& event : events) checker.See(event);
  return checker.failure().value_or("");
}

TEST(Leases, RejectsASuccessorBeforeTheDeadline) {
  EXPECT_EQ(LeaseViolation({TermBegan{2, kSuccessorEpoch, Instant(100)}}), "");
  EXPECT_EQ(LeaseViolation({TermBegan{1, kSuccessorEpoch, Instant(99)}}), "");
  const TermBegan early{2, kSuccessorEpoch, Instant(99)};
  EXPECT_THAT(LeaseViolation({early}), HasSubstr("before the lease"));
  EXPECT_EQ(LeaseViolation({LeaseReturned{1}, early}), "");
  EXPECT_THAT(LeaseViolation({LeaseReturned{3}, early}), HasSubstr("before the lease"));
}

TEST(Leases, RejectsAnExtensionPastASuccessor) {
  const TermBegan next{2, kSuccessorEpoch, Instant(150)};
  EXPECT_EQ(LeaseViolation({next, LeaseExtended{kHolderEpoch, Instant(150)}}), "");
  EXPECT_THAT(LeaseViolation({next, LeaseExtended{kHolderEpoch, Instant(151)}}),
              HasSubstr("before the lease"));
}

TEST(Leases, RejectsAReadThatMissesAnEarlierCommit) {
  const MtrAcked commit{2, kSuccessorEpoch, Lsn(50)};
  const LeasedReadStarted started{1, 7};
  const LeasedReadServed served{1, 7, kHolderEpoch, Lsn(5)};
  EXPECT_EQ(LeaseViolation({started, commit, served}), "");
  EXPECT_THAT(LeaseViolation({commit, started, served}), HasSubstr("stale read"));
}

}  // namespace
}  // namespace hexad::sim
