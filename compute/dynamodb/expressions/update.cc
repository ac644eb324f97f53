#include "compute/dynamodb/expressions/update.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <span>
#include <string>
#include <utility>

#include "compute/dynamodb/values/error.h"
#include "compute/dynamodb/values/number.h"
#include "compute/dynamodb/values/phrases.h"
#include "process/status_macros.h"
#include "quorum/base/check.h"

namespace hexad::dynamodb {
namespace {

using ActionKind = UpdateAction::Kind;

absl::Status UpdateTooLarge() { return Invalid(phrase::kUpdateTooLarge, " of 409600 bytes"); }

absl::StatusOr<Value> Combine(Op op, Value a, const Value& b) {
  const Type type = op == Op::kListAppend ? Type::kList : Type::kNumber;
  if (a.type != type || b.type != type) {
    return Invalid(phrase::kWrongOperand, ": ", NameOf(op), " needs operands of type ",
                   NameOf(type), ", not ", NameOf(a.type), " and ", NameOf(b.type));
  }
  if (type == Type::kNumber) {
    ASSIGN_OR_RETURN(a.bytes,
                     AddNumbers(a.bytes, op == Op::kMinus ? NegateNumber(b.bytes) : b.bytes));
  }
  a.elements.insert(a.elements.end(), b.elements.begin(), b.elements.end());
  return a;
}

// `bytes` counts what is copied, so that repeating a large operand cannot exhaust the memory.
absl::StatusOr<Value> Compute(const Expression& expression, const Item& item, size_t& bytes) {
  const std::vector<Expression>& arguments = expression.arguments;
  if (expression.op == Op::kIfNotExists)
    return Compute(arguments[Resolve(item, arguments[0].path) != nullptr ? 0 : 1], item, bytes);
  if (arguments.empty()) {
    const Value* value =
        expression.literal ? expression.literal.get() : Resolve(item, expression.path);
    if (value == nullptr)
      return Invalid(phrase::kMissingOperand, ": ", Describe(expression.path),
                     "; use if_not_exists");
    bytes += ValueSize(*value);
    if (bytes > 2 * kMaxItemBytes) return UpdateTooLarge();
    return *value;
  }
  ASSIGN_OR_RETURN(Value a, Compute(arguments[0], item, bytes));
  ASSIGN_OR_RETURN(const Value b, Compute(arguments[1], item, bytes));
  return Combine(expression.op, std::move(a), b);
}

// What the action's path gets; nothing if it is removed.
absl::StatusOr<std::optional<Value>> ResultOf(const UpdateAction& action, const Item& item,
                                              size_t& bytes) {
  const Value* old = Resolve(item, action.path);
  if (action.kind == ActionKind::kRemove || (action.kind == ActionKind::kDelete && old == nullptr))
    return std::nullopt;
  ASSIGN_OR_RETURN(Value operand, Compute(action.value, item, bytes));
  if (action.kind == ActionKind::kSet || old == nullptr) return operand;
  if (old->type != operand.type) {
    return Invalid(phrase::kWrongOperand, ": ", Describe(action.path), " has type ",
                   NameOf(old->type), ", but the operand has type ", NameOf(operand.type));
  }
  Value result{old->type};
  const auto out = std::back_inserter(result.elements);
  if (old->type == Type::kNumber) {
    ASSIGN_OR_RETURN(result.bytes, AddNumbers(old->bytes, operand.bytes));
  } else if (action.kind == ActionKind::kAdd) {
    std::ranges::set_union(old->elements, operand.elements, out, {}, &Value::bytes, &Value::bytes);
  } else {
    std::ranges::set_difference(old->elements, operand.elements, out, {}, &Value::bytes,
                                &Value::bytes);
    if (result.elements.empty()) return std::nullopt;
  }
  return result;
}

// Null unless it is the map or list that the last step needs.
const Value* FindParent(const Item& item, const Path& path) {
  const Value* parent = Resolve(item, std::span(path).first(path.size() - 1));
  const Type type = std::holds_alternative<size_t>(path.back()) ? Type::kList : Type::kMap;
  return parent != nullptr && parent->type == type ? parent : nullptr;
}

Value& ParentIn(Item& item, const Path& path) {
  const Value* parent = FindParent(item, path);
  INVARIANT(parent != nullptr);  // no two paths overlap
  return const_cast<Value&>(*parent);
}

// An index past the end appends.
void Assign(Item& item, const Path& path, Value value) {
  Value& parent = ParentIn(item, path);
  const auto* index = std::get_if<size_t>(&path.back());
  if (index == nullptr) return parent.Set(std::get<std::string>(path.back()), std::move(value));
  (*index < parent.elements.size() ? parent.elements[*index] : parent.elements.emplace_back()) =
      std::move(value);
}

}  // namespace

absl::StatusOr<Update> Update::Of(std::vector<UpdateAction> actions) {
  Update update;
  for (const UpdateAction& action : actions) {
    update.paths_.push_back(action.path);
    if (action.kind < ActionKind::kAdd || IsSet(action.value.literal->type)) continue;
    const Type type = action.value.literal->type;
    if (action.kind == ActionKind::kDelete)
      return Invalid("DELETE takes a set, not type ", NameOf(type));
    if (type != Type::kNumber)
      return Invalid("ADD takes a number or a set, not type ", NameOf(type));
  }
  RETURN_IF_ERROR(SortPaths(update.paths_));
  std::sort(actions.begin(), actions.end(),
            [](const auto& a, const auto& b) { return a.path < b.path; });
  update.actions_ = std::move(actions);
  return update;
}

bool Update::OnlyRemoves() const {
  return !actions_.empty() && std::ranges::all_of(actions_, [](const UpdateAction& action) {
    return action.kind == ActionKind::kRemove || action.kind == ActionKind::kDelete;
  });
}

absl::StatusOr<Item> Update::Apply(const Item& before, Item* written) const {
  Item item = before;
  std::vector<Path> assigned;
  std::vector<Path> removed;
  size_t bytes = 0;
  for (const UpdateAction& action : actions_) {
    if (FindParent(before, action.path) == nullptr) {
      return Invalid(phrase::kInvalidPath, ": create the map or list of ", Describe(action.path),
                     " first");
    }
    ASSIGN_OR_RETURN(std::optional<Value> result, ResultOf(action, before, bytes));
    if (result.has_value()) {
      Assign(item, action.path, *std::move(result));
      assigned.push_back(action.path);
    } else if (Resolve(before, action.path) != nullptr) {
      removed.push_back(action.path);
    }
  }
  if (written != nullptr) *written = Project(item, assigned);
  // Last, and from the end, because each removal shifts the later indexes.
  for (; !removed.empty(); removed.pop_back()) {
    std::vector<Value>& siblings = ParentIn(item, removed.back()).elements;
    siblings.erase(siblings.begin() + (Resolve(item, removed.back()) - siblings.data()));
  }
  if (ItemSize(item) > kMaxItemBytes) return UpdateTooLarge();
  RETURN_IF_ERROR(CheckItemLimits(item));
  return item;
}

}  // namespace hexad::dynamodb
