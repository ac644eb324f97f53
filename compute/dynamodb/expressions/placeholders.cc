#include "compute/dynamodb/expressions/placeholders.h"

#include <string>
#include <utility>

#include "compute/dynamodb/values/error.h"
#include "compute/dynamodb/values/value_json.h"
#include "process/status_macros.h"

namespace hexad::dynamodb {
namespace {

constexpr size_t kMaxPlaceholderBytes = 255;
constexpr size_t kMaxSubstitutedBytes = size_t{2} << 20;

std::string_view ParameterOf(char sigil) {
  return sigil == '#' ? "ExpressionAttributeNames" : "ExpressionAttributeValues";
}

}  // namespace

absl::StatusOr<Placeholders> Placeholders::Parse(Json request) {
  for (const char sigil : {'#', ':'}) {
    const Json map = request[ParameterOf(sigil)];
    if (map && map.size() == 0) return Invalid(ParameterOf(sigil), " is empty; leave it out");
  }
  Placeholders all;
  for (const auto& [placeholder, name] : request[ParameterOf('#')].members()) {
    if (!IsAttributeName(name.text()))
      return Invalid(Quote(placeholder), " must stand for an attribute name of 1 to 65535 bytes");
    RETURN_IF_ERROR(all.Add('#', placeholder, {Type::kString, name.string()}));
  }
  for (const auto& [placeholder, json] : request[ParameterOf(':')].members()) {
    ASSIGN_OR_RETURN(Value value, ParseValue(json));
    RETURN_IF_ERROR(all.Add(':', placeholder, std::move(value)));
  }
  return all;
}

absl::Status Placeholders::Add(char sigil, std::string_view placeholder, Value value) {
  if (!placeholder.starts_with(sigil) || placeholder.size() < 2 ||
      placeholder.size() > kMaxPlaceholderBytes) {
    return Invalid(Quote(placeholder), " in ", ParameterOf(sigil), " must begin with ",
                   std::string(1, sigil), " and have 2 to 255 bytes");
  }
  RETURN_IF_ERROR(Count(placeholder.size() + ValueSize(value)));
  entries_[placeholder] = {Expression::Of(std::move(value))};
  return absl::OkStatus();
}

absl::Status Placeholders::Count(size_t bytes) {
  bytes_ += bytes;
  if (bytes_ <= kMaxSubstitutedBytes) return absl::OkStatus();
  return Invalid("The names and values of a request's expressions have at most 2 MB");
}

absl::StatusOr<Expression> Placeholders::Use(std::string_view placeholder) {
  const auto found = entries_.find(placeholder);
  if (found == entries_.end())
    return Invalid(Quote(placeholder), " is not defined in ", ParameterOf(placeholder.front()));
  Entry& entry = found->second;
  // Each use of a name is a copy.
  if (std::exchange(entry.is_used, true) && placeholder.front() == '#')
    RETURN_IF_ERROR(Count(entry.value.literal->bytes.size()));
  return entry.value;
}

absl::Status Placeholders::CheckAllUsed() const {
  for (const auto& [placeholder, entry] : entries_) {
    if (!entry.is_used)
      return Invalid(Quote(placeholder), " is unused; remove it from ",
                     ParameterOf(placeholder.front()));
  }
  return absl::OkStatus();
}

}  // namespace hexad::dynamodb
