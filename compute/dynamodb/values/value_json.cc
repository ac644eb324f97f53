#include "compute/dynamodb/values/value_json.h"

#include <algorithm>
#include <optional>
#include <string>

#include "absl/strings/escaping.h"
#include "compute/dynamodb/values/error.h"
#include "compute/dynamodb/values/number.h"
#include "compute/dynamodb/values/phrases.h"
#include "process/status_macros.h"

namespace hexad::dynamodb {
namespace {

Json::Kind JsonKindOf(Type type) {
  if (IsOrdered(type)) return Json::Kind::kString;
  if (IsScalar(type)) return Json::Kind::kBoolean;
  return type == Type::kMap ? Json::Kind::kObject : Json::Kind::kArray;
}

absl::StatusOr<std::string> ParseScalar(Type type, Json json) {
  if (type == Type::kString) return json.string();
  if (type == Type::kNumber) return ParseNumber(json.text());
  if (type == Type::kBool) return std::string(json.boolean() ? 1 : 0, '\1');
  std::string bytes;
  if (type == Type::kNull) {
    if (!json.boolean()) return Invalid("The value of NULL must be true");
  } else if (json.text().size() % 4 != 0 || !absl::Base64Unescape(json.string(), &bytes)) {
    return Malformed(Quote(json.text()), " is not padded base64");
  }
  return bytes;
}

absl::Status SortUnique(Value& value, std::string Value::* key) {
  std::ranges::sort(value.elements, {}, key);
  if (std::ranges::adjacent_find(value.elements, {}, key) == value.elements.end())
    return absl::OkStatus();
  return Invalid("A value of type ", NameOf(value.type), " has duplicates; remove them");
}

absl::StatusOr<Value> ParseContents(Type type, Json json) {
  if (json.kind() != JsonKindOf(type))
    return Malformed("A value of type ", NameOf(type), " has the wrong JSON type");
  Value value{type};
  if (IsScalar(type)) {
    ASSIGN_OR_RETURN(value.bytes, ParseScalar(type, json));
    return value;
  }
  if (json.size() > kMaxItemBytes) return Invalid(phrase::kItemTooLarge, " of 409600 bytes");
  value.elements.reserve(json.size());
  for (const Json element : json.elements()) {
    ASSIGN_OR_RETURN(value.elements.emplace_back(),
                     IsSet(type) ? ParseContents(ElementType(type), element) : ParseValue(element));
  }
  for (const auto& [name, member] : json.members()) {
    if (!IsAttributeName(name))
      return Invalid("An attribute name has 1 to 65535 bytes, not ", name.size());
    ASSIGN_OR_RETURN(value.elements.emplace_back(), ParseValue(member));
    value.elements.back().name = name;
  }
  if (IsSet(type) && value.elements.empty())
    return Invalid("A set (", NameOf(type), ") cannot be empty; leave the attribute out");
  if (type != Type::kList)
    RETURN_IF_ERROR(SortUnique(value, IsSet(type) ? &Value::bytes : &Value::name));
  return value;
}

void WriteContents(JsonWriter& out, std::string_view name, const Value& value,
                   NumberFormat format) {
  if (value.type == Type::kString) out.Text(name, value.bytes);
  if (value.type == Type::kNumber) out.Text(name, format(value.bytes));
  if (value.type == Type::kBinary) out.Text(name, absl::Base64Escape(value.bytes));
  if (value.type == Type::kBool) out.Bool(name, !value.bytes.empty());
  if (value.type == Type::kNull) out.Bool(name, true);
  if (IsScalar(value.type)) return;
  value.type == Type::kMap ? out.Object(name) : out.Array(name);
  for (const Value& element : value.elements) {
    if (!IsSet(value.type)) out.Object(element.name);
    WriteContents(out, NameOf(element.type), element, format);
    if (!IsSet(value.type)) out.End();
  }
  out.End();
}

}  // namespace

absl::StatusOr<Value> ParseValue(Json json) {
  if (json && json.kind() != Json::Kind::kObject)
    return Malformed(R"(An attribute value is an object, such as {"S": "text"})");
  std::optional<Type> type;
  Json contents;
  for (const auto& [name, member] : json.members()) {
    const auto named = ParseType(name);
    if (!named.has_value() || !member) continue;
    if (type.has_value())
      return Invalid("An attribute value has two types: ", NameOf(*type), " and ", name);
    type = named;
    contents = member;
  }
  if (!type.has_value()) return Invalid(R"(An attribute value needs a type, as in {"S": "text"})");
  return ParseContents(*type, contents);
}

absl::StatusOr<Item> ParseItem(Json json) {
  ASSIGN_OR_RETURN(Item item, ParseContents(Type::kMap, json));
  RETURN_IF_ERROR(CheckItemLimits(item));
  return item;
}

void WriteItem(JsonWriter& out, std::string_view name, const Item& item, NumberFormat format) {
  WriteContents(out, name, item, format);
}

}  // namespace hexad::dynamodb
