// The HTTP response to a failed request.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "compute/dynamodb/wire/http_types.h"

namespace hexad::dynamodb {

// The request had no effect, and another attempt may succeed.
bool IsTransient(const absl::Status& error);

HttpResponse ErrorResponse(int status, std::string_view type, const std::string& message);
HttpResponse ResponseToError(const std::string& volume, const absl::Status& error);

}  // namespace hexad::dynamodb
