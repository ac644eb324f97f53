// Batches. They leave items unprocessed only if they are too large, or throttled.
#pragma once

#include "absl/status/statusor.h"
#include "compute/dynamodb/api/plan.h"

namespace hexad::dynamodb {

absl::StatusOr<Plan> PlanBatchGetItem(const Request& request);
absl::StatusOr<Plan> PlanBatchWriteItem(const Request& request);

}  // namespace hexad::dynamodb
