#include "compute/dynamodb/api/partiql/terms.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "compute/dynamodb/values/error.h"
#include "compute/dynamodb/values/number.h"
#include "compute/dynamodb/values/value_json.h"
#include "process/status_macros.h"

namespace hexad::dynamodb {
namespace {

constexpr size_t kMaxTermDepth = 64;

// After IS: DynamoDB's names, and PartiQL's.
constexpr auto kTypeWords =
    std::to_array<std::pair<std::string_view, Type>>({{"STRING", Type::kString},
                                                      {"NUMBER", Type::kNumber},
                                                      {"DECIMAL", Type::kNumber},
                                                      {"BINARY", Type::kBinary},
                                                      {"BLOB", Type::kBinary},
                                                      {"BOOLEAN", Type::kBool},
                                                      {"BOOL", Type::kBool},
                                                      {"LIST", Type::kList},
                                                      {"MAP", Type::kMap},
                                                      {"STRUCT", Type::kMap},
                                                      {"TUPLE", Type::kMap}});

absl::StatusOr<Expression> NegatedIf(bool negates, absl::StatusOr<Expression> condition) {
  if (!negates || !condition.ok()) return condition;
  return Expression{Op::kNot, {*std::move(condition)}};
}

absl::Status SortDistinct(Value& value, std::string Value::* key) {
  std::ranges::sort(value.elements, {}, key);
  if (std::ranges::adjacent_find(value.elements, {}, key) == value.elements.end())
    return absl::OkStatus();
  return Invalid("A value of type ", NameOf(value.type), " has duplicates; remove them");
}

absl::StatusOr<Value> SetOf(Value list) {
  for (const Type type : {Type::kStringSet, Type::kNumberSet, Type::kBinarySet}) {
    const auto fitting = std::ranges::count(list.elements, ElementType(type), &Value::type);
    if (fitting == 0 || fitting != std::ssize(list.elements)) continue;
    list.type = type;
    RETURN_IF_ERROR(SortDistinct(list, &Value::bytes));
    return list;
  }
  return Invalid("A set has one or more strings, numbers or binaries, all of one type");
}

}  // namespace

template <class Result>
absl::StatusOr<Result> TermParser::Nested(absl::FunctionRef<absl::StatusOr<Result>()> rule) {
  if (++depth_ > kMaxTermDepth) return Invalid("A statement has at most 64 levels of nesting");
  auto result = rule();
  --depth_;
  return result;
}

absl::Status TermParser::CheckAllUsed() const {
  if (used_ == parameters_.size()) return absl::OkStatus();
  return Invalid("The statement takes ", used_, " Parameters, not ", parameters_.size());
}

absl::StatusOr<Path> TermParser::DocumentPath() {
  Path path;
  do {
    ASSIGN_OR_RETURN(path.emplace_back(), tokens_.Name());
    while (tokens_.Take("[")) {
      ASSIGN_OR_RETURN(const Value step, Literal());
      if (uint32_t index = 0;
          step.type == Type::kNumber && absl::SimpleAtoi(FormatNumber(step.bytes), &index)) {
        path.emplace_back(size_t{index});
      } else if (step.type == Type::kString && IsAttributeName(step.bytes)) {
        path.emplace_back(step.bytes);
      } else {
        return Invalid("In brackets, a path has a list index or a name in single quotes");
      }
      RETURN_IF_ERROR(tokens_.Need("]"));
    }
  } while (tokens_.Take("."));
  if (path.size() > kMaxItemDepth) return Invalid("A path has at most 32 levels");
  return path;
}

absl::StatusOr<Value> TermParser::Collection(Type type, std::string_view closer) {
  Value value{type};
  const auto element = [this] { return Nested<Value>([this] { return Literal(); }); };
  while (!tokens_.Take(closer)) {
    if (!value.elements.empty()) RETURN_IF_ERROR(tokens_.Need(","));
    Value name;
    if (type == Type::kMap) {
      ASSIGN_OR_RETURN(name, element());
      if (name.type != Type::kString || !IsAttributeName(name.bytes))
        return Invalid("An attribute name is a string of 1 to 65535 bytes");
      RETURN_IF_ERROR(tokens_.Need(":"));
    }
    ASSIGN_OR_RETURN(value.elements.emplace_back(), element());
    value.elements.back().name = std::move(name.bytes);
  }
  if (type == Type::kMap) RETURN_IF_ERROR(SortDistinct(value, &Value::name));
  return value;
}

bool TermParser::IsAtLiteral() const {
  constexpr auto kOpeners =
      std::to_array<std::string_view>({"?", "-", "[", "{", "<<", "TRUE", "FALSE", "NULL"});
  return tokens_.is_number() || tokens_.current().starts_with('\'') ||
         std::ranges::any_of(kOpeners,
                             [this](std::string_view word) { return Tokens(tokens_).Take(word); });
}

absl::StatusOr<Value> TermParser::Literal() {
  if (tokens_.Take("?")) {
    if (used_ == parameters_.size())
      return Invalid("The statement takes more Parameters than ", used_);
    return ParseValue(parameters_[used_++]);
  }
  if (tokens_.Take("TRUE")) return Value{Type::kBool, "\1"};
  if (tokens_.Take("FALSE")) return Value{Type::kBool};
  if (tokens_.Take("NULL")) return Value{Type::kNull};
  if (tokens_.Take("[")) return Collection(Type::kList, "]");
  if (tokens_.Take("{")) return Collection(Type::kMap, "}");
  if (tokens_.Take("<<")) {
    ASSIGN_OR_RETURN(Value list, Collection(Type::kList, ">>"));
    return SetOf(std::move(list));
  }
  if (tokens_.current().starts_with('\'')) {
    ASSIGN_OR_RETURN(std::string text, tokens_.Unquote());
    return Value{Type::kString, std::move(text)};
  }
  const std::string_view sign = tokens_.Take("-") ? "-" : "";
  if (!tokens_.is_number()) return tokens_.Expected("a value, such as 'text', 1 or ?");
  ASSIGN_OR_RETURN(std::string number, ParseNumber(Concat(sign, tokens_.Next())));
  return Value{Type::kNumber, std::move(number)};
}

std::optional<Op> TermParser::CurrentFunction() const {
  return tokens_.is_call() ? FindOp(absl::AsciiStrToLower(std::string(tokens_.current())))
                           : std::nullopt;
}

absl::Status TermParser::OperandsUntil(std::string_view closer, bool in_update,
                                       std::vector<Expression>& operands) {
  const auto operand = [&] { return Operand(in_update); };
  do {
    ASSIGN_OR_RETURN(operands.emplace_back(), Nested<Expression>(operand));
  } while (tokens_.Take(","));
  return tokens_.Need(closer);
}

absl::StatusOr<Expression> TermParser::Function(Op op, bool in_update) {
  tokens_.Next();
  RETURN_IF_ERROR(tokens_.Need("("));
  std::vector<Expression> arguments;
  RETURN_IF_ERROR(OperandsUntil(")", in_update, arguments));
  return Expression::Call(op, std::move(arguments));
}

absl::StatusOr<Expression> TermParser::Operand(bool in_update) {
  if (tokens_.is_call()) {
    const Op op = CurrentFunction().value_or(Op::kPath);
    if (in_update ? op == Op::kListAppend || op == Op::kIfNotExists : op == Op::kSize)
      return Function(op, in_update);
    return Invalid("The function ", Quote(tokens_.current()), " cannot be used here");
  }
  if (IsAtLiteral()) {
    ASSIGN_OR_RETURN(Value value, Literal());
    return Expression::Of(std::move(value));
  }
  ASSIGN_OR_RETURN(Path path, DocumentPath());
  return Expression::At(std::move(path));
}

absl::StatusOr<Expression> TermParser::Sum() {
  ASSIGN_OR_RETURN(Expression first, Operand(/*in_update=*/true));
  if (tokens_.current() != "+" && tokens_.current() != "-") return first;
  const Op op = tokens_.Next() == "+" ? Op::kPlus : Op::kMinus;
  ASSIGN_OR_RETURN(Expression second, Operand(/*in_update=*/true));
  return Expression::Call(op, {std::move(first), std::move(second)});
}

absl::StatusOr<Expression> TermParser::Membership(Expression subject) {
  std::vector<Expression> operands = {std::move(subject)};
  if (tokens_.Take("BETWEEN")) {
    ASSIGN_OR_RETURN(operands.emplace_back(), Operand());
    RETURN_IF_ERROR(tokens_.Need("AND"));
    ASSIGN_OR_RETURN(operands.emplace_back(), Operand());
    return Expression::Call(Op::kBetween, std::move(operands));
  }
  if (!tokens_.Take("IN")) return tokens_.Expected("a comparison");
  const bool is_round = tokens_.Take("(");
  if (!is_round) RETURN_IF_ERROR(tokens_.Need("["));
  RETURN_IF_ERROR(OperandsUntil(is_round ? ")" : "]", /*in_update=*/false, operands));
  return Expression::Call(Op::kIn, std::move(operands));
}

absl::StatusOr<Expression> TermParser::Predicate(Expression subject) {
  const Op op = FindOp(tokens_.current() == "!=" ? "<>" : tokens_.current()).value_or(Op::kPath);
  if (op >= Op::kEqual && op <= Op::kGreaterOrEqual) {
    tokens_.Next();
    ASSIGN_OR_RETURN(Expression other, Operand());
    return Expression::Call(op, {std::move(subject), std::move(other)});
  }
  const bool is_test = tokens_.Take("IS");
  const bool negates = tokens_.Take("NOT");
  if (!is_test) return NegatedIf(negates, Membership(std::move(subject)));
  if (tokens_.Take("MISSING"))
    return NegatedIf(negates, Expression::Call(Op::kNotExists, {std::move(subject)}));
  for (const auto& [word, type] : kTypeWords) {
    if (!tokens_.Take(word)) continue;
    const Expression name = Expression::Of({Type::kString, std::string(NameOf(type))});
    return NegatedIf(negates, Expression::Call(Op::kHasType, {std::move(subject), name}));
  }
  if (!tokens_.Take("NULL")) return tokens_.Expected("MISSING, NULL or a type, such as STRING");
  return NegatedIf(
      negates, Expression::Call(Op::kEqual, {std::move(subject), Expression::Of({Type::kNull})}));
}

absl::StatusOr<Expression> TermParser::Negation() {
  if (tokens_.Take("NOT"))
    return NegatedIf(true, Nested<Expression>([this] { return Negation(); }));
  if (tokens_.Take("(")) {
    auto inner = Nested<Expression>([this] { return Condition(); });
    if (inner.ok()) RETURN_IF_ERROR(tokens_.Need(")"));
    return inner;
  }
  if (const Op op = CurrentFunction().value_or(Op::kPath); op >= Op::kExists)
    return Function(op, /*in_update=*/false);
  ASSIGN_OR_RETURN(Expression subject, Operand());
  return Predicate(std::move(subject));
}

// It is flat, so that the terms on a key are found wherever they have parentheses.
absl::StatusOr<Expression> TermParser::Junction(Op op) {
  std::vector<Expression> parts;
  do {
    ASSIGN_OR_RETURN(Expression part, op == Op::kOr ? Junction(Op::kAnd) : Negation());
    if (part.op == op) {
      std::ranges::move(part.arguments, std::back_inserter(parts));
    } else {
      parts.push_back(std::move(part));
    }
  } while (tokens_.Take(NameOf(op)));
  if (parts.size() == 1) return std::move(parts.front());
  return Expression{op, std::move(parts)};
}

}  // namespace hexad::dynamodb
