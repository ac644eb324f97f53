// Hexad's own operations that carry changes between regions. The response of each is the request of
// the other, so a job only passes them on. A batch may be lost, delayed or repeated.
#pragma once

#include "absl/status/statusor.h"
#include "compute/dynamodb/api/plan.h"

namespace hexad::dynamodb {

absl::StatusOr<Plan> PlanReadChanges(const Request& request);
// Stores the changes and the new position in one commit.
absl::StatusOr<Plan> PlanApplyChanges(const Request& request);

}  // namespace hexad::dynamodb
