// The syntax tree of conditions, filters, key conditions and the values of updates.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "compute/dynamodb/expressions/path.h"

namespace hexad::dynamodb {

enum class Op : uint8_t {
  // Operands.
  kPath,
  kLiteral,
  kSize,
  // Operands in updates.
  kIfNotExists,
  kListAppend,
  kPlus,
  kMinus,
  // Conditions.
  kEqual,
  kNotEqual,
  kLess,
  kLessOrEqual,
  kGreater,
  kGreaterOrEqual,
  kBetween,
  kIn,
  kExists,
  kNotExists,
  kHasType,
  kBeginsWith,
  kContains,
  kNot,
  kAnd,
  kOr,
};

std::string_view NameOf(Op op);
std::optional<Op> FindOp(std::string_view name);

// The default is a condition that always holds.
struct Expression {
  Op op = Op::kAnd;
  std::vector<Expression> arguments = {};
  Path path = {};
  std::shared_ptr<const Value> literal = {};  // shared, because one may be large and appear often

  static Expression At(Path path) { return {.op = Op::kPath, .path = std::move(path)}; }
  static Expression Of(Value value) {
    return {.op = Op::kLiteral, .literal = std::make_shared<const Value>(std::move(value))};
  }
  // Checks the number of arguments, and the types of literals.
  static absl::StatusOr<Expression> Call(Op op, std::vector<Expression> arguments);

  // The attributes that it reads.
  void ListAttributes(std::vector<std::string>& names) const;
};

bool Holds(const Expression& condition, const Item& item);

}  // namespace hexad::dynamodb
