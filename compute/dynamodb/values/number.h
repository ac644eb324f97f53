// Exact decimals of up to 38 digits, from 1E-130 to below 1E126. A "number" here is the stored form,
// which is unique, sorts as bytes, and is no prefix of another.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace hexad::dynamodb {

absl::StatusOr<std::string> ParseNumber(std::string_view text);
// Without an exponent.
std::string FormatNumber(std::string_view number);
// Such as "15E-1". An item with FormatNumber's zeros can exceed the size of a request.
std::string FormatScientific(std::string_view number);
absl::StatusOr<std::string> AddNumbers(std::string_view a, std::string_view b);
std::string NegateNumber(std::string_view number);
// Its share of an item's size.
size_t NumberSize(std::string_view number);

}  // namespace hexad::dynamodb
