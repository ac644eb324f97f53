// Operations that tools call to take stock. Each has a true and constant answer.
#pragma once

#include "absl/status/statusor.h"
#include "compute/dynamodb/api/plan.h"

namespace hexad::dynamodb {

absl::StatusOr<Plan> PlanDescribeLimits(const Request& request);
absl::StatusOr<Plan> PlanDescribeKinesisStreamingDestination(const Request& request);
absl::StatusOr<Plan> PlanGetResourcePolicy(const Request& request);

}  // namespace hexad::dynamodb
