#include "compute/dynamodb/expressions/legacy.h"

#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "compute/dynamodb/values/error.h"
#include "compute/dynamodb/values/value_json.h"
#include "process/status_macros.h"

namespace hexad::dynamodb {
namespace {

// About what an expression can hold. Each costs time for every item.
constexpr size_t kMaxLegacyAttributes = 2048;

constexpr auto kComparisons = std::to_array<std::pair<std::string_view, Op>>({
    {"EQ", Op::kEqual},
    {"NE", Op::kNotEqual},
    {"LT", Op::kLess},
    {"LE", Op::kLessOrEqual},
    {"GT", Op::kGreater},
    {"GE", Op::kGreaterOrEqual},
    {"BETWEEN", Op::kBetween},
    {"IN", Op::kIn},
    {"NOT_NULL", Op::kExists},
    {"NULL", Op::kNotExists},
    {"BEGINS_WITH", Op::kBeginsWith},
    {"CONTAINS", Op::kContains},
    {"NOT_CONTAINS", Op::kContains},
});

absl::Status CheckAttributeCount(Json request, std::string_view parameter) {
  if (request[parameter].size() <= kMaxLegacyAttributes) return absl::OkStatus();
  return Invalid(parameter, " has more than ", kMaxLegacyAttributes, " entries");
}

absl::StatusOr<Expression> TranslateCondition(std::string_view name, Json json) {
  RETURN_IF_ERROR(CheckAttributeCount(json, "AttributeValueList"));
  const Json list = json["AttributeValueList"];
  const Json given = json["ComparisonOperator"];
  if (list && (json["Value"] || !given))
    return Invalid("AttributeValueList needs ComparisonOperator, and excludes Value");
  if (given && json["Exists"]) return Invalid("Use either Exists or ComparisonOperator");
  const std::string_view comparison = given.text(json["Exists"].boolean(true) ? "EQ" : "NULL");
  const auto* known =
      std::ranges::find(kComparisons, comparison, &std::pair<std::string_view, Op>::first);
  if (known == kComparisons.end()) return Invalid(Quote(comparison), " is no ComparisonOperator");
  const Op op = known->second;
  const Expression attribute = Expression::At({std::string(name)});
  std::vector<Expression> operands = {attribute};
  for (const Json operand : json["Value"] ? std::vector{json["Value"]} : list.elements()) {
    ASSIGN_OR_RETURN(Value value, ParseValue(operand));
    const bool differs = operands.size() > 1 && operands[1].literal->type != value.type;
    if (differs || (op == Op::kIn && !IsOrdered(value.type)) ||
        (op == Op::kContains && !IsScalar(value.type))) {
      return Invalid(comparison, " takes no value of type ", NameOf(value.type), " here");
    }
    operands.push_back(Expression::Of(std::move(value)));
  }
  ASSIGN_OR_RETURN(Expression condition, Expression::Call(op, std::move(operands)));
  if (comparison != "NOT_CONTAINS") return condition;
  return Expression{Op::kAnd, {{Op::kExists, {attribute}}, {Op::kNot, {std::move(condition)}}}};
}

absl::StatusOr<UpdateAction> TranslateAction(const Path& path, Json json) {
  using Kind = UpdateAction::Kind;
  if (!IsAttributeName(AttributeOf(path)))
    return Invalid("An attribute name in AttributeUpdates has 1 to 65535 bytes");
  const std::string_view action = json["Action"].text("PUT");
  if (!json["Value"]) {
    if (action == "DELETE") return UpdateAction{Kind::kRemove, path};
    return Invalid("The action ", action, " on ", Describe(path), " needs a Value");
  }
  ASSIGN_OR_RETURN(Value value, ParseValue(json["Value"]));
  const Expression operand = Expression::Of(std::move(value));
  if (action != "ADD")
    return UpdateAction{action == "PUT" ? Kind::kSet : Kind::kDelete, path, operand};
  if (operand.literal->type != Type::kList) return UpdateAction{Kind::kAdd, path, operand};
  const Expression old{Op::kIfNotExists, {Expression::At(path), Expression::Of({Type::kList})}};
  return UpdateAction{Kind::kSet, path, {Op::kListAppend, {old, operand}}};
}

}  // namespace

absl::StatusOr<Expression> TranslateConditions(Json request, std::string_view parameter) {
  RETURN_IF_ERROR(CheckAttributeCount(request, parameter));
  Expression all;
  for (const auto& [name, json] : request[parameter].members()) {
    auto condition = TranslateCondition(name, json);
    if (!condition.ok())
      return Invalid("Invalid ", parameter, " for ", Quote(name), ": ",
                     std::string(condition.status().message()));
    all.arguments.push_back(*std::move(condition));
  }
  if (const Json junction = request["ConditionalOperator"];
      junction && parameter != "KeyConditions") {
    if (all.arguments.empty()) return Invalid("ConditionalOperator needs ", parameter);
    if (junction.text() == "OR") all.op = Op::kOr;
  }
  return all;
}

absl::StatusOr<Update> TranslateAttributeUpdates(Json request) {
  RETURN_IF_ERROR(CheckAttributeCount(request, "AttributeUpdates"));
  std::vector<UpdateAction> actions;
  for (const auto& [name, json] : request["AttributeUpdates"].members()) {
    ASSIGN_OR_RETURN(actions.emplace_back(), TranslateAction({std::string(name)}, json));
  }
  return Update::Of(std::move(actions));
}

absl::StatusOr<std::vector<Path>> TranslateAttributesToGet(Json request) {
  RETURN_IF_ERROR(CheckAttributeCount(request, "AttributesToGet"));
  std::vector<Path> paths;
  for (const Json name : request["AttributesToGet"].elements()) paths.push_back({name.string()});
  RETURN_IF_ERROR(SortPaths(paths));
  return paths;
}

}  // namespace hexad::dynamodb
