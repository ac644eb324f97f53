// Translates the parameters that are older than expressions. An absent one gives an empty result.
#pragma once

#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "compute/dynamodb/expressions/update.h"
#include "compute/dynamodb/values/json_reader.h"

namespace hexad::dynamodb {

// Expected, KeyConditions, QueryFilter or ScanFilter, with the request's ConditionalOperator.
absl::StatusOr<Expression> TranslateConditions(Json request, std::string_view parameter);
absl::StatusOr<Update> TranslateAttributeUpdates(Json request);
absl::StatusOr<std::vector<Path>> TranslateAttributesToGet(Json request);

}  // namespace hexad::dynamodb
