#include "compute/dynamodb/values/error.h"

#include "absl/strings/cord.h"

namespace hexad::dynamodb {
namespace {

constexpr char kTypePayload[] = "hexad/dynamodb-type";
constexpr char kFieldsPayload[] = "hexad/dynamodb-fields";

}  // namespace

std::string Quote(std::string_view text) {
  size_t end = 300;
  if (text.size() <= end) return Concat("'", text, "'");
  while (end > 0 && (text[end] & 0xC0) == 0x80) --end;  // inside a UTF-8 sequence
  return Concat("'", text.substr(0, end), "...'");
}

absl::Status ApiError(std::string_view type, const std::string& message,
                      const std::string& fields) {
  absl::Status error = absl::InvalidArgumentError(message);
  error.SetPayload(kTypePayload, absl::Cord(absl::string_view(type.data(), type.size())));
  error.SetPayload(kFieldsPayload, absl::Cord(fields));
  return error;
}

std::string ErrorType(const absl::Status& status) {
  return std::string(status.GetPayload(kTypePayload).value_or(absl::Cord()));
}

std::string ErrorFields(const absl::Status& status) {
  return std::string(status.GetPayload(kFieldsPayload).value_or(absl::Cord("{}")));
}

}  // namespace hexad::dynamodb
