// Parses the expression in one parameter of a request. Errors name the parameter.
//
//   condition := conjunct (OR conjunct)*
//   conjunct  := NOT* predicate (AND NOT* predicate)*
//   predicate := operand (comparison | BETWEEN | IN)?
//   operand   := path | :v | function(operand, ...) | (condition) | (sum)
//   sum       := operand ((+ | -) operand)?
//   update    := (SET path = sum, ... | REMOVE path, ... | ADD path :v, ... | DELETE path :v, ...)+
#pragma once

#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "compute/dynamodb/expressions/placeholders.h"
#include "compute/dynamodb/expressions/update.h"

namespace hexad::dynamodb {

absl::StatusOr<Expression> ParseCondition(Json request, std::string_view parameter,
                                          Placeholders& placeholders);
absl::StatusOr<Update> ParseUpdate(Json request, Placeholders& placeholders);
// Sorted.
absl::StatusOr<std::vector<Path>> ParseProjection(Json request, Placeholders& placeholders);

}  // namespace hexad::dynamodb
