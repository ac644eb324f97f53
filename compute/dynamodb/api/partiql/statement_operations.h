// PartiQL's operations. Each statement becomes a range read or an action on one item.
#pragma once

#include "absl/status/statusor.h"
#include "compute/dynamodb/api/plan.h"

namespace hexad::dynamodb {

absl::StatusOr<Plan> PlanExecuteStatement(const Request& request);
absl::StatusOr<Plan> PlanBatchExecuteStatement(const Request& request);
absl::StatusOr<Plan> PlanExecuteTransaction(const Request& request);

}  // namespace hexad::dynamodb
