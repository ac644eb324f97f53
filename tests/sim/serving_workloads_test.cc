// The workloads without a cluster reach the cases that their checkers judge.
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
  for (const char* outcome : {"forwarded", "to_replicas", "rejected", "during_stop", "wakes",
                              "timed_out", "refused", "abandoned", "late_reads", "expired",
                              "used_just_in_time", "first_reader", "busy", "underused", "unused"}) {
    EXPECT_GT(counts[outcome], 10U) << outcome;
  }
}

TEST(ServingWorkloads, DynamodbReachesEveryJobAndOutcome) {
  CaseCounts counts;
  for (uint64_t seed = 1; seed <= 20; ++seed) CountDynamodbCases(seed, counts);
  for (const char* outcome :
       {"job of kind 0", "job of kind 1", "job of kind 2", "job of kind 3", "job of kind 4",
        "a batch is partial", "changes are forgotten", "a forgotten write expires",
        "a region is lost", "a restore continues", "the consumer starts again", "GetItem RETRY",
        "UpdateItem FENCED", "UpdateItem ConditionalCheckFailedException",
        "TransactWriteItems COMMIT_UNKNOWN", "TransactWriteItems TransactionCanceledException",
        "PutItem ValidationException"}) {
    EXPECT_GT(counts[outcome], 5U) << outcome;
  }
}

}  // namespace
}  // namespace hexad::sim
