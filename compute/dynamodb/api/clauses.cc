#include "compute/dynamodb/api/clauses.h"

#include <string_view>

#include "compute/dynamodb/expressions/legacy.h"
#include "compute/dynamodb/expressions/parser.h"
#include "compute/dynamodb/values/error.h"
#include "process/status_macros.h"

namespace hexad::dynamodb {
namespace {

// A clause's two parameters. Both are empty if the operation lacks it.
struct Spelling {
  std::string_view expression;
  std::string_view legacy;
};

struct Spellings {
  Spelling condition, key_condition, update, projection;
};

Spellings SpellingsOf(ClauseSet set) {
  constexpr Spelling kProjection = {"ProjectionExpression", "AttributesToGet"};
  constexpr Spelling kCondition = {"ConditionExpression", "Expected"};
  switch (set) {
    case ClauseSet::kGet:
      return {{}, {}, {}, kProjection};
    case ClauseSet::kWrite:
      return {kCondition, {}, {}, {}};
    case ClauseSet::kUpdate:
      return {kCondition, {}, {"UpdateExpression", "AttributeUpdates"}, {}};
    case ClauseSet::kScan:
      return {{"FilterExpression", "ScanFilter"}, {}, {}, kProjection};
    default:
      return {{"FilterExpression", "QueryFilter"},
              {"KeyConditionExpression", "KeyConditions"},
              {},
              kProjection};
  }
}

bool HasParameter(Json request, std::string_view parameter) {
  return !parameter.empty() && request[parameter];
}

absl::Status CheckOneStyle(Json request, const Spellings& all) {
  Spelling used;
  for (const Spelling& one : {all.condition, all.key_condition, all.update, all.projection}) {
    if (HasParameter(request, one.expression)) used.expression = one.expression;
    // AWS takes KeyConditions beside other expressions, because KeyConditionExpression came later.
    const bool is_exempt = one.legacy == "KeyConditions" && used.expression != one.expression;
    if (HasParameter(request, one.legacy) && !is_exempt) used.legacy = one.legacy;
  }
  if (request["ConditionalOperator"]) used.legacy = "ConditionalOperator";
  if (used.expression.empty() || used.legacy.empty()) return absl::OkStatus();
  return Invalid(used.expression, " cannot be mixed with the non-expression parameter ",
                 used.legacy, "; use only expressions");
}

absl::StatusOr<Expression> ParseEither(Json request, Spelling spelling,
                                       Placeholders& placeholders) {
  if (spelling.expression.empty()) return Expression();
  if (request[spelling.expression])
    return ParseCondition(request, spelling.expression, placeholders);
  return TranslateConditions(request, spelling.legacy);
}

}  // namespace

std::string FlatNameOf(const Path& path) {
  std::string name;
  for (const PathStep& step : path) {
    const size_t* index = std::get_if<size_t>(&step);
    name = index != nullptr ? Concat(name, "[", *index, "]") : std::get<std::string>(step);
  }
  return name;
}

Item Clauses::Projected(Item item) const {
  if (projection.empty()) return item;
  if (!flattens) return Project(item, projection);
  Item flat;
  for (const Path& path : projection) {
    if (const Value* value = Resolve(item, path)) flat.Set(FlatNameOf(path), *value);
  }
  return flat;
}

absl::StatusOr<Clauses> ParseClauses(Json request, ClauseSet set, Unused unused) {
  const Spellings spellings = SpellingsOf(set);
  RETURN_IF_ERROR(CheckOneStyle(request, spellings));
  ASSIGN_OR_RETURN(Placeholders placeholders, Placeholders::Parse(request));
  Clauses clauses;
  if (const std::string_view name = spellings.update.expression; !name.empty()) {
    ASSIGN_OR_RETURN(clauses.update, request[name] ? ParseUpdate(request, placeholders)
                                                   : TranslateAttributeUpdates(request));
  }
  ASSIGN_OR_RETURN(clauses.key_condition,
                   ParseEither(request, spellings.key_condition, placeholders));
  ASSIGN_OR_RETURN(clauses.condition, ParseEither(request, spellings.condition, placeholders));
  if (const std::string_view name = spellings.projection.expression; !name.empty()) {
    ASSIGN_OR_RETURN(clauses.projection, request[name] ? ParseProjection(request, placeholders)
                                                       : TranslateAttributesToGet(request));
  }
  if (unused == Unused::kRefused) RETURN_IF_ERROR(placeholders.CheckAllUsed());
  return clauses;
}

}  // namespace hexad::dynamodb
