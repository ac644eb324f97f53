// Hot keys, which Contributor Insights switches for a table and all its indexes, and throttling.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "compute/dynamodb/api/site.h"

namespace hexad::dynamodb {

absl::StatusOr<Plan> PlanDescribeContributorInsights(const Request& request);
absl::StatusOr<Plan> PlanUpdateContributorInsights(const Request& request);
absl::StatusOr<Plan> PlanListContributorInsights(const Request& request);

// Hexad's own.
absl::StatusOr<std::string> DescribeHotKeys(const Request& request, Site& site);
absl::StatusOr<Plan> PlanUpdateThrottling(const Request& request);

}  // namespace hexad::dynamodb
