// Errors of DynamoDB's API. Their types and fields are protocol, and of their messages only phrases.h.
// A status without a type comes from the volume.
#pragma once

#include <concepts>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace hexad::dynamodb {

inline void AppendPart(std::string& text, std::string_view part) { text += part; }
void AppendPart(std::string& text, std::integral auto part) { text += std::to_string(part); }

// Debian 12's absl::StrCat takes no std::string_view.
template <class... Parts>
std::string Concat(const Parts&... parts) {
  std::string text;
  (AppendPart(text, parts), ...);
  return text;
}

// A client's text for a message, shortened if it is long.
std::string Quote(std::string_view text);

// `fields` is a JSON object, whose members the response also gets.
absl::Status ApiError(std::string_view type, const std::string& message,
                      const std::string& fields = "{}");
std::string ErrorType(const absl::Status& status);
std::string ErrorFields(const absl::Status& status);

inline constexpr std::string_view kValidationError = "ValidationException";
inline constexpr std::string_view kConditionError = "ConditionalCheckFailedException";
inline constexpr std::string_view kNotFoundError = "ResourceNotFoundException";
inline constexpr std::string_view kDeniedError = "AccessDeniedException";
inline constexpr std::string_view kInUseError = "ResourceInUseException";
inline constexpr std::string_view kThrottledError = "ProvisionedThroughputExceededException";
inline constexpr std::string_view kLimitError = "LimitExceededException";

template <class... Parts>
absl::Status Invalid(const Parts&... parts) {
  return ApiError(kValidationError, Concat(parts...));
}

// For bad JSON, or JSON of the wrong type.
template <class... Parts>
absl::Status Malformed(const Parts&... parts) {
  return ApiError("SerializationException", Concat(parts...));
}

}  // namespace hexad::dynamodb
