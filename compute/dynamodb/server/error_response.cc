#include "compute/dynamodb/server/error_response.h"

#include "compute/dynamodb/api/operations.h"
#include "compute/dynamodb/values/error.h"
#include "compute/engine.h"

namespace hexad::dynamodb {
namespace {

bool IsDiskFull(const absl::Status& error) {
  return error.GetPayload(compute::kDiskSpacePayload).has_value();
}

}  // namespace

HttpResponse ErrorResponse(int status, std::string_view type, const std::string& message) {
  return {status, ErrorBody(ApiError(type, message))};
}

bool IsTransient(const absl::Status& error) {
  const compute::UserError fate = compute::UserErrorOf(error);
  if (IsDiskFull(error) || fate == compute::UserError::kCommitUnknown) return false;
  return fate != compute::UserError::kNone || absl::IsUnavailable(error) ||
         absl::IsCancelled(error) || absl::IsDeadlineExceeded(error);
}

HttpResponse ResponseToError(const std::string& volume, const absl::Status& error) {
  if (!ErrorType(error).empty()) return {400, ErrorBody(error)};
  const std::string cause =
      Concat(volume.empty() ? "DynamoDB" : "Volume ", volume, ": ", std::string(error.message()));
  if (IsDiskFull(error))
    return ErrorResponse(
        400, kLimitError,
        "The storage nodes are low on disk space; add some, or use DeleteTable. See hexad doctor");
  if (IsTransient(error))
    return ErrorResponse(503, "ServiceUnavailable",
                         cause + ". Nothing was changed; see hexad status");
  if (absl::IsNotFound(error)) {
    return ErrorResponse(400, kNotFoundError,
                         Concat("There is no volume ", volume,
                                "; check the URL's path, or create it with hexad dynamodb ",
                                volume.substr(0, volume.find('@'))));
  }
  if (absl::IsResourceExhausted(error)) return ErrorResponse(400, kLimitError, cause);
  if (absl::IsFailedPrecondition(error) || absl::IsOutOfRange(error))
    return ErrorResponse(400, kValidationError, cause);
  return ErrorResponse(500, "InternalServerError", cause);
}

}  // namespace hexad::dynamodb
