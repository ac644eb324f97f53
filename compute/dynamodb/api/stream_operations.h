// DynamoDB Streams. A stream has one shard. An iterator holds all its state, so any later writer takes it.
#pragma once

#include "absl/status/statusor.h"
#include "compute/dynamodb/api/plan.h"

namespace hexad::dynamodb {

absl::StatusOr<Plan> PlanListStreams(const Request& request);
absl::StatusOr<Plan> PlanDescribeStream(const Request& request);
absl::StatusOr<Plan> PlanGetShardIterator(const Request& request);
absl::StatusOr<Plan> PlanGetRecords(const Request& request);

}  // namespace hexad::dynamodb
