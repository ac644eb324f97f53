// The operations on one item.
#pragma once

#include "absl/status/statusor.h"
#include "compute/dynamodb/api/plan.h"

namespace hexad::dynamodb {

absl::StatusOr<Plan> PlanGetItem(const Request& request);
absl::StatusOr<Plan> PlanPutItem(const Request& request);
absl::StatusOr<Plan> PlanUpdateItem(const Request& request);
absl::StatusOr<Plan> PlanDeleteItem(const Request& request);

}  // namespace hexad::dynamodb
