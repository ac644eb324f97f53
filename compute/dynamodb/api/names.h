// Amazon Resource Names. Their account and region mean nothing here.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "compute/dynamodb/tables/table.h"

namespace hexad::dynamodb {

std::string TableArn(std::string_view region, std::string_view table);
std::string StreamLabel(const Stream& stream);
std::string StreamArn(std::string_view region, const Stream& stream);
std::string_view ViewTypeOf(const Stream& stream);

// Of a table's name or ARN.
std::string TableNameIn(std::string_view text);
// Returns its key in the catalog.
absl::StatusOr<std::string> ParseStreamArn(std::string_view arn);

}  // namespace hexad::dynamodb
