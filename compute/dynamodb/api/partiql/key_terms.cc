#include "compute/dynamodb/api/partiql/key_terms.h"

#include <algorithm>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "compute/dynamodb/api/key_condition.h"
#include "compute/dynamodb/values/error.h"
#include "process/status_macros.h"

namespace hexad::dynamodb {
namespace {

using Ranges = std::vector<PartitionRange>;

std::span<const Expression> ConjunctsOf(const Expression& where) {
  return where.op == Op::kAnd ? std::span(where.arguments) : std::span(&where, 1);
}

// It compares only that attribute with values.
bool IsTermOn(const Expression& term, const std::string& attribute) {
  std::vector<std::string> names;
  term.ListAttributes(names);
  return names == std::vector{attribute} && KeyCondition::Of(term).ok();
}

const Expression* EqualityOn(const Expression& where, const std::string& attribute) {
  for (const Expression& term : ConjunctsOf(where)) {
    if (term.op == Op::kEqual && IsTermOn(term, attribute)) return &term;
  }
  return nullptr;
}

// Conjunctions of terms on the key. Each matching item meets one, so leaving a term out is safe.
using Alternatives = std::vector<Expression>;
constexpr size_t kMaxAlternatives = 256;
constexpr size_t kMaxKeyTerms = 16;

Alternatives Both(Alternatives all, const Alternatives& more) {
  if (more.front().arguments.empty() || all.size() * more.size() > kMaxAlternatives) return all;
  Alternatives product;
  for (const Expression& one : all) {
    if (one.arguments.size() >= kMaxKeyTerms) return all;
    for (const Expression& other : more)
      std::ranges::copy(other.arguments, std::back_inserter(product.emplace_back(one).arguments));
  }
  return product;
}

// One empty conjunction if it says nothing about the key.
Alternatives AlternativesOf(const Expression& where, const KeySchema& schema) {
  const std::vector<Expression>& parts = where.arguments;
  Alternatives all(1);
  if (where.op == Op::kAnd) {
    for (const Expression& part : parts) all = Both(std::move(all), AlternativesOf(part, schema));
    return all;
  }
  const bool is_list = where.op == Op::kIn;
  if (!is_list && where.op != Op::kOr) {
    if (std::ranges::any_of(schema,
                            [&](const KeyAttribute& key) { return IsTermOn(where, key.name); }))
      all.front().arguments = {where};
    return all;
  }
  Alternatives any;
  for (const Expression& part : std::span(parts).subspan(is_list ? 1 : 0)) {
    const Alternatives more = is_list ? AlternativesOf({Op::kEqual, {parts.front(), part}}, schema)
                                      : AlternativesOf(part, schema);
    if (more.front().arguments.empty() || any.size() + more.size() > kMaxAlternatives) return all;
    any.insert(any.end(), more.begin(), more.end());
  }
  return any;
}

// Nothing unless it names a partition. The range may be empty.
absl::StatusOr<std::optional<PartitionRange>> RangeOfConjunction(const Expression& terms,
                                                                 const KeySchema& schema) {
  Expression equalities;
  auto next = schema.begin();
  for (; next != schema.end() && EqualityOn(terms, next->name) != nullptr; ++next)
    equalities.arguments.push_back(*EqualityOn(terms, next->name));
  if (next != schema.end() && !next->is_sort_key) return std::nullopt;
  ASSIGN_OR_RETURN(const KeyCondition prefix, KeyCondition::Of(equalities));
  ASSIGN_OR_RETURN(KeyRange range, prefix.RangeIn(schema));
  for (const Expression& term : terms.arguments) {
    if (next == schema.end() || !IsTermOn(term, next->name)) continue;
    ASSIGN_OR_RETURN(const KeyCondition bounded, KeyCondition::Of({Op::kAnd, {equalities, term}}));
    ASSIGN_OR_RETURN(const KeyRange part, bounded.RangeIn(schema));
    range.from = std::max(range.from, part.from);
    range.to = std::max(range.from, std::min(range.to, part.to));
  }
  return PartitionRange{std::move(range), prefix.Values()};
}

// Empty if it needs a scan.
absl::StatusOr<Ranges> FindRanges(const Expression& where, const KeySchema& schema) {
  Ranges ranges;
  for (const Expression& terms : AlternativesOf(where, schema)) {
    ASSIGN_OR_RETURN(const auto range, RangeOfConjunction(terms, schema));
    if (!range.has_value()) return Ranges();
    ranges.push_back(*range);
  }
  return ranges;
}

// By the partition key's value, and within one partition as the tree has them.
Ranges MergeInOrder(const Ranges& ranges, const KeySchema& schema) {
  std::multimap<std::string, const PartitionRange*> sorted;
  for (const PartitionRange& one : ranges)
    sorted.emplace(KeyPart(*one.key.Find(schema.front().name)) + one.range.from, &one);
  Ranges merged;
  for (const auto& [order, one] : sorted) {
    if (merged.empty() || !merged.back().range.Contains(one->range.from)) merged.push_back(*one);
    merged.back().range.to = std::max(merged.back().range.to, one->range.to);
  }
  return merged;
}

absl::Status ApplyOrder(const std::vector<Statement::Order>& order, const KeySchema& schema,
                        Ranges& ranges) {
  const auto partition_of = [&](const PartitionRange& one) {
    return std::string_view(one.key.Find(schema.front().name)->bytes);
  };
  const bool names_partition = order.front().attribute == schema.front().name;
  const size_t first = names_partition ? 0 : 1;
  const auto is_named = [](const Statement::Order& one, const KeyAttribute& attribute) {
    return one.attribute == attribute.name;
  };
  if (first + order.size() > std::min<size_t>(schema.size(), 2) ||
      !std::equal(order.begin(), order.end(), &schema[first], is_named) ||
      (schema.size() > 1 && !schema[1].is_sort_key) ||
      (!names_partition && partition_of(ranges.front()) != partition_of(ranges.back()))) {
    return Invalid(
        "ORDER BY takes the partition key and then the sort key; for one partition, also the sort "
        "key alone");
  }
  const bool backward = first + order.size() == 2 && order.back().descends;
  if (backward) std::ranges::reverse(ranges);
  for (PartitionRange& one : ranges) one.range.backward = backward;
  std::ranges::stable_sort(
      ranges,
      [&](std::string_view a, std::string_view b) {
        return order.front().descends ? a > b : a < b;
      },
      partition_of);
  return absl::OkStatus();
}

}  // namespace

Item EqualKeysIn(const Expression& where, const KeySchema& schema) {
  Item key;
  for (const KeyAttribute& attribute : schema) {
    const Expression* term = EqualityOn(where, attribute.name);
    if (term != nullptr)
      key.Set(attribute.name, *term->arguments[term->arguments[0].literal ? 0 : 1].literal);
  }
  return key;
}

absl::StatusOr<Ranges> RangesOf(const Statement& select, const KeySchema& schema) {
  ASSIGN_OR_RETURN(const Ranges found, FindRanges(select.action.clauses.condition, schema));
  if (found.empty() && select.order.empty()) return Ranges(1);
  if (found.empty()) return Invalid("ORDER BY needs a WHERE clause that names the partition key");
  Ranges ranges = MergeInOrder(found, schema);
  if (!select.order.empty()) RETURN_IF_ERROR(ApplyOrder(select.order, schema, ranges));
  return ranges;
}

}  // namespace hexad::dynamodb
