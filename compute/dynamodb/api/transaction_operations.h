// Transactions. Each is one snapshot or one commit, so none ever conflicts with another.
#pragma once

#include "absl/status/statusor.h"
#include "compute/dynamodb/api/plan.h"

namespace hexad::dynamodb {

absl::StatusOr<Plan> PlanTransactGetItems(const Request& request);
absl::StatusOr<Plan> PlanTransactWriteItems(const Request& request);

}  // namespace hexad::dynamodb
