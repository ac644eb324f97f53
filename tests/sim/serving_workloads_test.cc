// The workloads of the overlay and the endpoint reach the cases that their checkers judge.
#include <gtest/gtest.h>

#include "tests/sim/serving/workloads.h"

namespace hexad::sim {
namespace {

TEST(ServingWorkloads, TheOverlayMovesItsBaseAndFreesBlocksDuringFaults) {
  constexpr uint64_t kSeeds = 10;
  CaseCounts counts;
  for (uint64_t seed = 1; seed <= kSeeds; ++seed) CountOverlayCases(seed, counts);
  EXPECT_GT(counts["moves"], 3 * kSeeds);
  EXPECT_GT(counts["freed"], 3 * kSeeds);
}

TEST(ServingWorkloads, TheEndpointReachesEveryOutcome) {
  CaseCounts counts;
  for (uint64_t seed = 1; seed <= 150; ++seed) CountEndpointCases(seed, counts);
  for (const char* outcome :
       {"forwarded", "to_replicas", "rejected", "during_stop", "wakes", "timed_out", "refused",
        "abandoned", "late_reads", "expired", "used_just_in_time"}) {
    EXPECT_GT(counts[outcome], 10U) << outcome;
  }
}

}  // namespace
}  // namespace hexad::sim
