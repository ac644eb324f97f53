// The operations on tables. Each takes effect in one commit, whatever status its response shows.
#pragma once

#include "absl/status/statusor.h"
#include "compute/dynamodb/api/plan.h"

namespace hexad::dynamodb {

absl::StatusOr<Plan> PlanCreateTable(const Request& request);
absl::StatusOr<Plan> PlanUpdateTable(const Request& request);
absl::StatusOr<Plan> PlanDeleteTable(const Request& request);
absl::StatusOr<Plan> PlanDescribeTable(const Request& request);
absl::StatusOr<Plan> PlanListTables(const Request& request);
absl::StatusOr<Plan> PlanUpdateTimeToLive(const Request& request);
absl::StatusOr<Plan> PlanDescribeTimeToLive(const Request& request);

}  // namespace hexad::dynamodb
