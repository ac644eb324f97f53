#include "compute/sql/typing/one_type.h"

#include <algorithm>
#include <string>

#include "absl/strings/ascii.h"
#include "compute/sql/typing/type_rules.h"
#include "compute/sql/values/types.h"

namespace hexad::compute::sql {

std::optional<Report> OneType::RefusalAt(size_t i) const {
  if (Is(i, "CASE")) return Case(i);
  if (Is(i, "UNION") || Is(i, "EXCEPT") || Is(i, "INTERSECT")) return Joined(i);
  for (const char* name : {"COALESCE", "GREATEST", "LEAST"}) {
    if (!Is(i, name) || !statement_[i + 1].Is("(")) continue;
    std::vector<TokenRange> values;
    for (const StatementItem& item : types_.ItemsFrom(i + 2)) {
      values.push_back({item.begin, item.end});
    }
    return Match(name, values);
  }
  return std::nullopt;
}

// CASE x WHEN 1 THEN a ELSE '5' END
std::optional<Report> OneType::Case(size_t at) const {
  std::vector<TokenRange> values;
  std::vector<TokenRange> compared;  // x and 1; x is empty in CASE WHEN
  const size_t end = statement_.Matching(at);
  size_t begin = at + 1;
  for (size_t i = at + 1; i < end; i = std::max(i, statement_.Matching(i)) + 1) {
    const bool then = Is(i, "THEN");
    if (!then && !Is(i, "WHEN") && !Is(i, "ELSE")) continue;
    (then || begin == at + 1 ? compared : values).push_back({begin, i});
    begin = i + 1;
  }
  values.push_back({begin, end});
  const bool searches = compared.empty() || compared[0].empty();
  const uint32_t type = searches ? 0 : types_.OfSide(compared[0].begin, compared[0].end);
  for (size_t i = 1; !searches && i < compared.size(); ++i) {
    const TokenRange& value = compared[i];
    if (value.end == value.begin + 1) give_(value.begin, type);
    if (auto refusal = NotCompared(type, "=", types_.OfSide(value.begin, value.end))) {
      return refusal;
    }
  }
  return Match("CASE", values);
}

// SELECT 1 UNION SELECT '2': each column is of one type.
std::optional<Report> OneType::Joined(size_t word) const {
  const auto& selects = types_.SelectsAround(word);
  // The first operator has matched all of them.
  if (selects.size() > 1 && !selects[1].empty() && selects[1].front().begin < word) {
    return std::nullopt;
  }
  for (size_t column = 0; !selects.empty() && column < selects.front().size(); ++column) {
    std::vector<TokenRange> values;
    for (const auto& items : selects) {
      const auto is_all = [&](const StatementItem& item) {
        return statement_[item.end - 1].Is("*");
      };
      if (column >= items.size() || std::ranges::any_of(items, is_all)) return std::nullopt;
      values.push_back({items[column].begin, items[column].end});
    }
    const std::string what = absl::AsciiStrToUpper(std::string(statement_[word].text));
    if (auto refusal = Match(what, values)) return refusal;
  }
  return std::nullopt;
}

std::optional<Report> OneType::Match(std::string_view what,
                                     const std::vector<TokenRange>& values) const {
  std::vector<uint32_t> types;
  uint32_t type = kUnknown;
  for (const TokenRange& value : values) {
    types.push_back(types_.OfSide(value.begin, value.end));
    type = StatementTypes::Either(type, types.back());
  }
  for (const TokenRange& value : values) {
    if (value.end == value.begin + 1) give_(value.begin, type);
  }
  return Unmatched(what, types);
}

}  // namespace hexad::compute::sql
