#include "compute/dynamodb/api/key_condition.h"

#include <utility>
#include <vector>

#include "compute/dynamodb/values/error.h"
#include "process/status_macros.h"

namespace hexad::dynamodb {
namespace {

Op Mirrored(Op op) {
  switch (op) {
    case Op::kLess:
      return Op::kGreater;
    case Op::kGreater:
      return Op::kLess;
    case Op::kLessOrEqual:
      return Op::kGreaterOrEqual;
    case Op::kGreaterOrEqual:
      return Op::kLessOrEqual;
    default:
      return op;
  }
}

KeyRange RangeOfTerm(const std::string& prefix, const Expression& term) {
  const Value& first = *term.arguments[1].literal;
  const KeyRange all = KeyRange::WithPrefix(prefix);
  const KeyRange equal = KeyRange::WithPrefix(prefix + KeyPart(first));
  switch (term.op) {
    case Op::kLess:
      return {all.from, equal.from};
    case Op::kLessOrEqual:
      return {all.from, equal.to};
    case Op::kGreater:
      return {equal.to, all.to};
    case Op::kGreaterOrEqual:
      return {equal.from, all.to};
    case Op::kBeginsWith:
      return KeyRange::WithPrefix(prefix + KeyPartPrefix(first.bytes));
    default:
      return {equal.from,
              KeyRange::WithPrefix(prefix + KeyPart(*term.arguments.back().literal)).to};
  }
}

}  // namespace

absl::StatusOr<KeyCondition> KeyCondition::Of(const Expression& condition) {
  KeyCondition key;
  RETURN_IF_ERROR(key.Add(condition));
  if (key.terms_.empty())
    return Invalid("Query needs a KeyConditionExpression; Scan reads a whole table");
  return key;
}

absl::Status KeyCondition::Add(const Expression& condition) {
  const Op op = condition.op;
  if (op == Op::kAnd) {
    for (const Expression& part : condition.arguments) RETURN_IF_ERROR(Add(part));
    return absl::OkStatus();
  }
  if (op == Op::kNotEqual || (op > Op::kBetween && op != Op::kBeginsWith))
    return Invalid("A key condition cannot use ", NameOf(op));
  Expression term = condition;
  std::vector<Expression>& arguments = term.arguments;
  if (op < Op::kBetween && arguments[0].literal) {
    std::swap(arguments[0], arguments[1]);
    term.op = Mirrored(op);
  }
  if (arguments[0].path.size() != 1 || !arguments[1].literal || !arguments.back().literal) {
    return Invalid("A key condition compares a top-level attribute with values");
  }
  const std::string name = AttributeOf(arguments[0].path);
  if (terms_.emplace(name, std::move(term)).second) return absl::OkStatus();
  return Invalid("The key ", Quote(name), " has two conditions; use BETWEEN");
}

Item KeyCondition::Values() const {
  Item values;
  for (const auto& [name, term] : terms_) values.Set(name, *term.arguments[1].literal);
  return values;
}

absl::StatusOr<KeyRange> KeyCondition::RangeIn(const KeySchema& schema) const {
  for (const auto& [name, term] : terms_) {
    const KeyAttribute* attribute = FindAttribute(schema, name);
    if (attribute == nullptr)
      return Invalid(Quote(name), " is not in the key schema; use a filter or an index");
    RETURN_IF_ERROR(attribute->Check(*term.arguments[1].literal));
    RETURN_IF_ERROR(attribute->Check(*term.arguments.back().literal));
  }
  std::string partition;
  std::string sort;
  size_t unused = terms_.size();
  for (const KeyAttribute& attribute : schema) {
    if (attribute.is_sort_key && unused == 0) break;
    const auto term = terms_.find(attribute.name);
    const bool is_given = term != terms_.end();
    if (is_given && --unused == 0 && attribute.is_sort_key)
      return RangeOfTerm(KeyHash(partition) + sort, term->second);
    if (!is_given || term->second.op != Op::kEqual)
      return Invalid("The key condition must compare ", Quote(attribute.name), " with =");
    (attribute.is_sort_key ? sort : partition) += KeyPart(*term->second.arguments[1].literal);
  }
  return KeyRange::WithPrefix(KeyHash(partition));
}

}  // namespace hexad::dynamodb
