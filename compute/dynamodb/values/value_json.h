// Values in DynamoDB JSON, such as {"N": "1.5"}.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "compute/dynamodb/values/json_reader.h"
#include "compute/dynamodb/values/json_writer.h"
#include "compute/dynamodb/values/number.h"
#include "compute/dynamodb/values/value.h"

namespace hexad::dynamodb {

absl::StatusOr<Value> ParseValue(Json json);
// Also checks an item's limits.
absl::StatusOr<Item> ParseItem(Json json);
using NumberFormat = std::string (*)(std::string_view number);
// Also writes an empty one.
void WriteItem(JsonWriter& out, std::string_view name, const Item& item,
               NumberFormat format = FormatNumber);

}  // namespace hexad::dynamodb
