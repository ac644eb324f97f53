#include "compute/dynamodb/values/json_reader.h"

#include <simdjson.h>

#include <algorithm>
#include <bit>
#include <cmath>

#include "compute/dynamodb/values/error.h"

namespace hexad::dynamodb {

struct JsonElement {
  static simdjson::dom::element Of(const Json& json) {
    return std::bit_cast<simdjson::dom::element>(json.element_);
  }

  static Json::Kind KindOf(simdjson::dom::element element) {
    if (element.is_string()) return Json::Kind::kString;
    if (element.is_object()) return Json::Kind::kObject;
    if (element.is_array()) return Json::Kind::kArray;
    if (element.is_bool()) return Json::Kind::kBoolean;
    return element.is_null() ? Json::Kind::kAbsent : Json::Kind::kNumber;
  }

  static Json Wrap(simdjson::dom::element element) {
    Json json;
    json.kind_ = KindOf(element);
    json.element_ = std::bit_cast<decltype(json.element_)>(element);
    return json;
  }
};

absl::Status Json::Parse(std::string_view text, absl::FunctionRef<absl::Status(Json)> use) {
  constexpr size_t kMaxDepth = 100;  // two for each level of an item, and the request's own
  if (text.empty()) return Malformed("The request has no body");
  simdjson::dom::parser parser;
  simdjson::dom::element root;
  auto error =
      parser.allocate(std::max(text.size(), simdjson::dom::MINIMAL_DOCUMENT_CAPACITY), kMaxDepth);
  if (error == simdjson::SUCCESS) error = parser.parse(text.data(), text.size()).get(root);
  if (error == simdjson::DEPTH_ERROR) return Invalid("An item has at most 32 levels of nesting");
  if (error != simdjson::SUCCESS)
    return Malformed("The body is not valid JSON: ", simdjson::error_message(error));
  return use(JsonElement::Wrap(root));
}

bool Json::boolean(bool fallback) const {
  return kind_ == Kind::kBoolean ? JsonElement::Of(*this).get_bool().value_unsafe() : fallback;
}

int64_t Json::millionths() const {
  if (kind_ != Kind::kNumber) return 0;
  return std::llround(std::clamp(JsonElement::Of(*this).get_double().value_unsafe(), -9e9, 9e9) *
                      1e6);
}

int64_t Json::integer(int64_t fallback) const {
  if (kind_ != Kind::kNumber) return fallback;
  const auto number = JsonElement::Of(*this).get_double().value_unsafe();
  return static_cast<int64_t>(std::clamp(number, -1e18, 1e18));
}

std::string_view Json::text(std::string_view fallback) const {
  return kind_ == Kind::kString ? JsonElement::Of(*this).get_string().value_unsafe() : fallback;
}

Json Json::operator[](std::string_view name) const {
  simdjson::dom::element member;
  if (kind_ != Kind::kObject || JsonElement::Of(*this)[name].get(member) != simdjson::SUCCESS)
    return {};
  return JsonElement::Wrap(member);
}

size_t Json::size() const {
  if (kind_ == Kind::kArray) return JsonElement::Of(*this).get_array().value_unsafe().size();
  return kind_ == Kind::kObject ? JsonElement::Of(*this).get_object().value_unsafe().size() : 0;
}

std::vector<Json> Json::elements() const {
  std::vector<Json> all;
  if (kind_ != Kind::kArray) return all;
  const simdjson::dom::array array = JsonElement::Of(*this).get_array().value_unsafe();
  all.reserve(array.size());
  for (const auto element : array) all.push_back(JsonElement::Wrap(element));
  return all;
}

std::vector<std::pair<std::string_view, Json>> Json::members() const {
  std::vector<std::pair<std::string_view, Json>> all;
  if (kind_ != Kind::kObject) return all;
  const simdjson::dom::object object = JsonElement::Of(*this).get_object().value_unsafe();
  all.reserve(object.size());
  for (const auto member : object) all.emplace_back(member.key, JsonElement::Wrap(member.value));
  return all;
}

void AppendCanonicalForm(Json json, std::string& form) {
  form += Concat("(", static_cast<int>(json.kind()),
                 json.integer(json.boolean() ? 1 : std::ssize(json.text())), ":", json.text());
  for (const Json element : json.elements()) AppendCanonicalForm(element, form);
  auto members = json.members();
  std::ranges::sort(members, {}, &std::pair<std::string_view, Json>::first);
  for (const auto& [name, value] : members) {
    if (value) AppendCanonicalForm(value, form += Concat(name.size(), ":", name));
  }
  form += ')';
}

}  // namespace hexad::dynamodb
