#include "compute/dynamodb/api/tag_operations.h"

#include <algorithm>
#include <optional>
#include <string_view>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "compute/dynamodb/api/names.h"
#include "compute/dynamodb/tables/record.h"
#include "compute/dynamodb/values/error.h"
#include "compute/dynamodb/values/json_writer.h"
#include "process/status_macros.h"

namespace hexad::dynamodb {
namespace {

constexpr size_t kMaxTags = 50;
constexpr size_t kMaxTagBytes = 10'240;  // of all together

// Bytes beyond ASCII count as letters.
absl::Status CheckTag(const Tag& tag) {
  if (absl::StartsWithIgnoreCase(tag.key, "aws:"))
    return Invalid("A tag's key cannot begin with aws:, unlike ", Quote(tag.key));
  const auto is_allowed = [](uint8_t byte) {
    return byte >= 0x80 || absl::ascii_isalnum(byte) || absl::ascii_isspace(byte) ||
           std::string_view("+-=._:/@").find(static_cast<char>(byte)) != std::string_view::npos;
  };
  if (std::ranges::all_of(tag.key + tag.value, is_allowed)) return absl::OkStatus();
  return Invalid("A tag has only letters, digits, spaces and + - = . _ : / @, unlike ",
                 Quote(tag.key));
}

absl::StatusOr<std::string> TaggedTable(const Request& request) {
  const std::string_view arn = request["ResourceArn"].text();
  if (std::string table = TableNameIn(arn); table != arn) return table;
  return Invalid("ResourceArn ", Quote(arn), " is invalid; use the TableArn of DescribeTable");
}

absl::StatusOr<std::vector<Tag>> ReadTags(Store& store, const std::string& table) {
  RETURN_IF_ERROR(store.FindAnyTable(table).status());
  ASSIGN_OR_RETURN(const std::optional<std::string> stored, store.tree(Store::kTags).Get(table));
  return stored.has_value() ? DecodeRecord<std::vector<Tag>>(*stored) : std::vector<Tag>();
}

absl::StatusOr<Plan> PlanTagChange(const Request& request, const std::vector<Tag>& added,
                                   const std::vector<std::string>& removed) {
  ASSIGN_OR_RETURN(const std::string table, TaggedTable(request));
  return [=](Store& store) -> absl::StatusOr<std::string> {
    RETURN_IF_ERROR(ChangeTags(store, table, added, removed));
    return "{}";
  };
}

}  // namespace

std::vector<Tag> ParseTags(Json list) {
  std::vector<Tag> tags;
  for (const Json tag : list.elements())
    tags.push_back({tag["Key"].string(), tag["Value"].string()});
  return tags;
}

absl::Status ChangeTags(Store& store, const std::string& table, const std::vector<Tag>& added,
                        const std::vector<std::string>& removed) {
  ASSIGN_OR_RETURN(std::vector<Tag> tags, ReadTags(store, table));
  const auto remove = [&](const std::string& key) {
    std::erase_if(tags, [&](const Tag& tag) { return tag.key == key; });
  };
  std::ranges::for_each(removed, remove);
  for (const Tag& tag : added) {
    RETURN_IF_ERROR(CheckTag(tag));
    remove(tag.key);
    tags.push_back(tag);
  }
  size_t bytes = 0;
  for (const Tag& tag : tags) bytes += tag.key.size() + tag.value.size();
  if (!added.empty() && (tags.size() > kMaxTags || bytes > kMaxTagBytes))
    return Invalid("A table has at most 50 tags, with 10 KB together");
  return store.tree(Store::kTags).Put(table, EncodeRecord(tags)).status();
}

absl::StatusOr<Plan> PlanTagResource(const Request& request) {
  return PlanTagChange(request, ParseTags(request["Tags"]), {});
}

absl::StatusOr<Plan> PlanUntagResource(const Request& request) {
  std::vector<std::string> keys;
  for (const Json key : request["TagKeys"].elements()) keys.push_back(key.string());
  return PlanTagChange(request, {}, keys);
}

absl::StatusOr<Plan> PlanListTagsOfResource(const Request& request) {
  ASSIGN_OR_RETURN(const std::string table, TaggedTable(request));
  return [table](Store& store) -> absl::StatusOr<std::string> {
    // AWS checks the access to an ARN before its existence.
    if (const absl::Status found = store.FindAnyTable(table).status();
        ErrorType(found) == kNotFoundError) {
      return ApiError("AccessDeniedException", std::string(found.message()));
    }
    ASSIGN_OR_RETURN(const std::vector<Tag> tags, ReadTags(store, table));
    JsonWriter out;
    out.Array("Tags");
    for (const Tag& tag : tags) out.Object().Text("Key", tag.key).Text("Value", tag.value).End();
    return out.Finish();
  };
}

}  // namespace hexad::dynamodb
