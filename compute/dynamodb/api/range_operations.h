// Query and Scan. Each page of results is one snapshot.
#pragma once

#include "absl/status/statusor.h"
#include "compute/dynamodb/api/plan.h"

namespace hexad::dynamodb {

absl::StatusOr<Plan> PlanQuery(const Request& request);
absl::StatusOr<Plan> PlanScan(const Request& request);

}  // namespace hexad::dynamodb
