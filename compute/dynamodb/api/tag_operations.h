// A table's tags. They are apart from its definition, which every request reads.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "compute/dynamodb/api/plan.h"

namespace hexad::dynamodb {

std::vector<Tag> ParseTags(Json list);
absl::Status ChangeTags(Store& store, const std::string& table, const std::vector<Tag>& added,
                        const std::vector<std::string>& removed);

absl::StatusOr<Plan> PlanTagResource(const Request& request);
absl::StatusOr<Plan> PlanUntagResource(const Request& request);
absl::StatusOr<Plan> PlanListTagsOfResource(const Request& request);

}  // namespace hexad::dynamodb
