#include "compute/dynamodb/expressions/expression.h"

#include <algorithm>
#include <array>
#include <cstring>

#include "compute/dynamodb/values/error.h"
#include "compute/dynamodb/values/number.h"
#include "process/status_macros.h"
#include "quorum/base/check.h"

namespace hexad::dynamodb {
namespace {

constexpr unsigned Bit(Type type) { return 1U << static_cast<unsigned>(type); }
constexpr unsigned kAnyType = ~0U;
constexpr unsigned kByteTypes = Bit(Type::kString) | Bit(Type::kBinary);
constexpr unsigned kOrderedTypes = kByteTypes | Bit(Type::kNumber);
constexpr unsigned kSizedTypes = ~(Bit(Type::kNumber) | Bit(Type::kBool) | Bit(Type::kNull));
constexpr size_t kMaxChoices = 100;

struct Signature {
  std::string_view name;
  size_t arity = 0;  // 0: any
  unsigned types = kAnyType;
  bool needs_path = false;  // as its first argument
};

// In the order of Op.
constexpr auto kSignatures = std::to_array<Signature>({
    {"a path"},
    {"a value"},
    {"size", 1, kSizedTypes},
    {"if_not_exists", 2, kAnyType, true},
    {"list_append", 2, Bit(Type::kList)},
    {"+", 2, Bit(Type::kNumber)},
    {"-", 2, Bit(Type::kNumber)},
    {"=", 2},
    {"<>", 2},
    {"<", 2, kOrderedTypes},
    {"<=", 2, kOrderedTypes},
    {">", 2, kOrderedTypes},
    {">=", 2, kOrderedTypes},
    {"BETWEEN", 3, kOrderedTypes},
    {"IN"},
    {"attribute_exists", 1, kAnyType, true},
    {"attribute_not_exists", 1, kAnyType, true},
    {"attribute_type", 2},
    {"begins_with", 2, kByteTypes},
    {"contains", 2},
    {"NOT", 1},
    {"AND"},
    {"OR"},
});
static_assert(kSignatures.size() == static_cast<size_t>(Op::kOr) + 1);

absl::Status CheckOperands(Op op, const std::vector<Expression>& arguments) {
  if (op == Op::kIn && (arguments.size() < 2 || arguments.size() > kMaxChoices + 1))
    return Invalid("IN takes 1 to 100 values");
  if (arguments.size() < 2) return absl::OkStatus();
  const auto& second = arguments[1].literal;
  if (op == Op::kHasType && second &&
      (second->type != Type::kString || !ParseType(second->bytes))) {
    return Invalid(
        "attribute_type takes one of the strings S, N, B, BOOL, NULL, SS, NS, BS, L and M");
  }
  if (const auto& high = arguments.back().literal; op == Op::kBetween && second && high) {
    if (second->type != high->type) return Invalid("The bounds of BETWEEN must have the same type");
    if (second->bytes > high->bytes) return Invalid("The lower bound of BETWEEN must come first");
  }
  if (op >= Op::kEqual && op != Op::kBetween && op != Op::kIn && arguments[0].op == Op::kPath &&
      arguments[0].path == arguments[1].path) {
    return Invalid(NameOf(op), " compares ", Describe(arguments[0].path), " with itself");
  }
  return absl::OkStatus();
}

// A string's is in UTF-16 code units.
size_t LengthOf(const Value& value) {
  if (value.type != Type::kString) return value.bytes.size() + value.elements.size();
  size_t length = 0;
  for (const char byte : value.bytes) {
    if ((byte & 0xC0) != 0x80) ++length;
    if ((byte & 0xF8) == 0xF0) ++length;
  }
  return length;
}

// Null if it has no value. A computed one is put in `scratch`.
const Value* OperandValue(const Expression& operand, const Item& item, Value& scratch) {
  if (operand.op == Op::kLiteral) return operand.literal.get();
  if (operand.op == Op::kPath) return Resolve(item, operand.path);
  INVARIANT(operand.op == Op::kSize);
  const Value* value = OperandValue(operand.arguments.front(), item, scratch);
  if (value == nullptr || (Bit(value->type) & kSizedTypes) == 0) return nullptr;
  scratch = {Type::kNumber, *ParseNumber(std::to_string(LengthOf(*value)))};
  return &scratch;
}

bool Relates(Op op, const Value& a, const Value& b) {
  const bool ordered = a.type == b.type && IsOrdered(a.type);
  const bool are_bytes = ordered && a.type != Type::kNumber;
  switch (op) {
    case Op::kLess:
      return ordered && a.bytes < b.bytes;
    case Op::kLessOrEqual:
      return ordered && a.bytes <= b.bytes;
    case Op::kGreater:
      return ordered && a.bytes > b.bytes;
    case Op::kGreaterOrEqual:
      return ordered && a.bytes >= b.bytes;
    case Op::kHasType:
      return b.type == Type::kString && NameOf(a.type) == b.bytes;
    case Op::kBeginsWith:
      return are_bytes && a.bytes.starts_with(b.bytes);
    case Op::kContains:
      // Unlike std::string::find, it takes linear time.
      if (are_bytes)
        return memmem(a.bytes.data(), a.bytes.size(), b.bytes.data(), b.bytes.size()) != nullptr;
      return a.type != Type::kMap && std::ranges::find(a.elements, b) != a.elements.end();
    default:
      INVARIANT(op == Op::kEqual);
      return a == b;
  }
}

}  // namespace

std::string_view NameOf(Op op) { return kSignatures[static_cast<size_t>(op)].name; }

std::optional<Op> FindOp(std::string_view name) {
  const auto* found = std::ranges::find(kSignatures, name, &Signature::name);
  if (found == kSignatures.end()) return std::nullopt;
  return static_cast<Op>(found - kSignatures.begin());
}

absl::StatusOr<Expression> Expression::Call(Op op, std::vector<Expression> arguments) {
  const auto& [name, arity, types, needs_path] = kSignatures[static_cast<size_t>(op)];
  if (arity != 0 && arguments.size() != arity)
    return Invalid("The number of operands of ", name, " must be ", arity, ", not ",
                   arguments.size());
  if (needs_path && arguments.front().op != Op::kPath)
    return Invalid(name, " needs an attribute as its first operand");
  for (const Expression& argument : arguments) {
    if (!argument.literal && argument.op != Op::kSize) continue;
    const Type type = argument.literal ? argument.literal->type : Type::kNumber;
    if ((Bit(type) & types) == 0) return Invalid(name, " takes no operand of type ", NameOf(type));
  }
  RETURN_IF_ERROR(CheckOperands(op, arguments));
  return Expression{op, std::move(arguments)};
}

void Expression::ListAttributes(std::vector<std::string>& names) const {
  if (op == Op::kPath) names.push_back(AttributeOf(path));
  for (const Expression& argument : arguments) argument.ListAttributes(names);
}

bool Holds(const Expression& condition, const Item& item) {
  const std::vector<Expression>& arguments = condition.arguments;
  const auto holds = [&](const Expression& part) { return Holds(part, item); };
  if (condition.op == Op::kAnd) return std::ranges::all_of(arguments, holds);
  if (condition.op == Op::kOr) return std::ranges::any_of(arguments, holds);
  if (condition.op == Op::kNot) return !holds(arguments.front());
  Value scratch;
  const Value* subject = OperandValue(arguments.front(), item, scratch);
  const auto is = [&](Op op, const Expression& operand) {
    Value computed;
    const Value* other = OperandValue(operand, item, computed);
    return subject != nullptr && other != nullptr && Relates(op, *subject, *other);
  };
  switch (condition.op) {
    case Op::kExists:
      return subject != nullptr;
    case Op::kNotExists:
      return subject == nullptr;
    case Op::kNotEqual:
      return !is(Op::kEqual, arguments[1]);
    case Op::kBetween:
      return is(Op::kGreaterOrEqual, arguments[1]) && is(Op::kLessOrEqual, arguments[2]);
    case Op::kIn:
      return std::any_of(arguments.begin() + 1, arguments.end(),
                         [&](const Expression& choice) { return is(Op::kEqual, choice); });
    default:
      return is(condition.op, arguments[1]);
  }
}

}  // namespace hexad::dynamodb
