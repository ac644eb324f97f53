// Parses PartiQL's values and conditions into the syntax tree of expressions.
//
//   condition := conjunct (OR conjunct)*
//   conjunct  := negation (AND negation)*
//   negation  := NOT negation | (condition) | test(operand, ...) | operand predicate
//   predicate := comparison | NOT? BETWEEN | NOT? IN | IS NOT? (MISSING | NULL)
//   operand   := path | value | function(operand, ...)
//   value     := ? | 'text' | number | TRUE | FALSE | NULL | [...] | <<...>> | {'name': value, ...}
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "compute/dynamodb/api/partiql/tokens.h"
#include "compute/dynamodb/expressions/expression.h"
#include "compute/dynamodb/values/json_reader.h"

namespace hexad::dynamodb {

// A parameter becomes a value in the tree. It is never read as text of the statement.
class TermParser {
 public:
  TermParser(Tokens& tokens, Json parameters)
      : tokens_(tokens), parameters_(parameters.elements()) {}

  absl::StatusOr<Expression> Condition() { return Junction(Op::kOr); }
  // What SET assigns.
  absl::StatusOr<Expression> Sum();
  absl::StatusOr<Value> Literal();
  absl::StatusOr<Path> DocumentPath();
  absl::Status CheckAllUsed() const;

 private:
  template <class Result>
  absl::StatusOr<Result> Nested(absl::FunctionRef<absl::StatusOr<Result>()> rule);
  absl::StatusOr<Expression> Junction(Op op);
  absl::StatusOr<Expression> Negation();
  absl::StatusOr<Expression> Predicate(Expression subject);
  absl::StatusOr<Expression> Membership(Expression subject);
  absl::StatusOr<Expression> Operand(bool in_update = false);
  absl::StatusOr<Expression> Function(Op op, bool in_update);
  absl::Status OperandsUntil(std::string_view closer, bool in_update,
                             std::vector<Expression>& operands);
  std::optional<Op> CurrentFunction() const;
  bool IsAtLiteral() const;
  absl::StatusOr<Value> Collection(Type type, std::string_view closer);

  Tokens& tokens_;
  const std::vector<Json> parameters_;
  size_t used_ = 0;
  size_t depth_ = 0;
};

}  // namespace hexad::dynamodb
