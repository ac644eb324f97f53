// The JSON types and constraints of each operation's members. A test compares them with botocore's model.
#pragma once

#include <string_view>

#include "absl/status/statusor.h"
#include "compute/dynamodb/values/json_reader.h"

namespace hexad::dynamodb {

// REQUIRES: the operation is one of ours. Unknown members are ignored, as on AWS.
absl::Status CheckShape(std::string_view operation, Json request);

}  // namespace hexad::dynamodb
