#include "compute/dynamodb/api/names.h"

#include <cstdint>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"
#include "absl/time/civil_time.h"
#include "compute/dynamodb/tables/stream_log.h"
#include "compute/dynamodb/values/error.h"

namespace hexad::dynamodb {

std::string TableArn(std::string_view region, std::string_view table) {
  return Concat("arn:aws:dynamodb:", region, ":000000000000:table/", table);
}

std::string StreamLabel(const Stream& stream) {
  const auto second = absl::CivilSecond() + static_cast<int64_t>(stream.created_ms / 1000);
  return absl::StrFormat("%s.%03d", absl::FormatCivilTime(second), stream.created_ms % 1000);
}

std::string StreamArn(std::string_view region, const Stream& stream) {
  return Concat(TableArn(region, stream.table), "/stream/", StreamLabel(stream));
}

std::string_view ViewTypeOf(const Stream& stream) {
  if (stream.has_new_images) return stream.has_old_images ? "NEW_AND_OLD_IMAGES" : "NEW_IMAGE";
  return stream.has_old_images ? "OLD_IMAGE" : "KEYS_ONLY";
}

std::string TableNameIn(std::string_view text) {
  constexpr std::string_view kBefore = ":table/";
  const size_t at = text.starts_with("arn:") ? text.find(kBefore) : std::string_view::npos;
  return std::string(at == std::string_view::npos ? text : text.substr(at + kBefore.size()));
}

absl::StatusOr<std::string> ParseStreamArn(std::string_view arn) {
  const std::pair<std::string, std::string> parts = absl::StrSplit(TableNameIn(arn), "/stream/");
  const std::pair<std::string, std::string> label = absl::StrSplit(parts.second, '.');
  absl::CivilSecond second;
  uint32_t ms = 0;
  if (label.first.size() != std::string_view("2000-01-01T00:00:00").size() ||
      !absl::ParseCivilTime(label.first, &second) || !absl::SimpleAtoi(label.second, &ms)) {
    return Invalid(Quote(arn), " is not the ARN of a stream");
  }
  return StreamKey(parts.first, static_cast<uint64_t>(second - absl::CivilSecond()) * 1000 + ms);
}

}  // namespace hexad::dynamodb
