#include "compute/sql/typing/session_zone.h"

#include <algorithm>
#include <initializer_list>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "compute/sql/language/dialect_passes.h"
#include "compute/sql/language/operand_ranges.h"
#include "compute/sql/language/statement_words.h"
#include "compute/sql/values/binary_values.h"
#include "compute/sql/values/intervals.h"
#include "compute/sql/values/pg_array.h"
#include "compute/sql/values/time_values.h"
#include "compute/sql/values/types.h"

namespace hexad::compute::sql {
namespace {

bool IsLocalTime(uint32_t type) { return type == kDate || type == kTime || type == kTimestamp; }

// Finds the expressions of one statement that depend on the time zone.
class ZoneUses {
 public:
  // Both outlive it.
  ZoneUses(const EditedStatement& statement, const StatementTypes& types)
      : statement_(statement), types_(types) {}

  bool Any() const {
    for (size_t i = 0; i < statement_.size(); ++i) {
      if (IsAnyOf(i, {"CURRENT_DATE", "CURRENT_TIME", "pg_text_of_timestamptz"})) return true;
      if (statement_[i + 1].Is("(") && InCall(i)) return true;
      if (Mixes(Compared(i)) || Mixes(BranchesOfCase(i))) return true;
      if (IsAnyOf(i, {"UNION", "EXCEPT", "INTERSECT"}) && InSetOperation(i)) return true;
    }
    return types_.Exhausted();
  }

 private:
  using Ranges = std::vector<TokenRange>;

  bool Is(size_t i, std::string_view word) const { return statement_.IsWord(i, word); }
  bool IsAnyOf(size_t i, std::initializer_list<std::string_view> words) const {
    return std::ranges::any_of(words, [&](std::string_view word) { return Is(i, word); });
  }
  uint32_t TypeOf(TokenRange value) const { return types_.OfSide(value.begin, value.end); }
  bool MayBeInstant(TokenRange value) const {
    const uint32_t type = TypeOf(value);
    return type == kTimestamptz || type == kUnspecified;
  }
  Ranges ListFrom(size_t i) const {
    Ranges values;
    for (const StatementItem& item : types_.ItemsFrom(i)) values.push_back({item.begin, item.end});
    return values;
  }

  // Values that PostgreSQL casts to one type.
  bool Mixes(const Ranges& values) const {
    bool instant = false;
    bool local = false;
    for (const TokenRange& value : values) {
      const uint32_t type = TypeOf(value);
      instant = instant || type == kTimestamptz;
      local = local || IsLocalTime(type);
    }
    return instant && local;
  }

  Ranges Compared(size_t sign) const {
    if (Is(sign, "FROM") && Is(sign - 1, "DISTINCT")) {
      return {SumBefore(statement_, sign - (Is(sign - 2, "NOT") ? 3 : 2)),
              SumFrom(statement_, sign + 1)};
    }
    if (!IsComparison(statement_, sign) && !IsAnyOf(sign, {"IN", "BETWEEN"})) return {};
    const bool list = Is(sign, "IN") && !IsAnyOf(sign + 2, {"SELECT", "WITH"});
    Ranges values = list ? ListFrom(sign + 2) : Ranges{SumFrom(statement_, sign + 1)};
    if (Is(sign, "BETWEEN")) values.push_back(SumFrom(statement_, values[0].end + 1));
    values.push_back(SumBefore(statement_, sign));
    return values;
  }

  Ranges BranchesOfCase(size_t at) const {
    Ranges values;
    const size_t end = Is(at, "CASE") ? statement_.Matching(at) : at;
    for (size_t i = at + 1; i < end; i = std::max(i, statement_.Matching(i)) + 1) {
      if (IsAnyOf(i, {"THEN", "ELSE"})) values.push_back(SumFrom(statement_, i + 1));
    }
    return values;
  }

  // The first operator of a query looks at all its SELECTs.
  bool InSetOperation(size_t word) const {
    const auto& selects = types_.SelectsAround(word);
    if (selects.size() < 2 || selects[1].empty() || selects[1].front().begin < word) return false;
    for (size_t column = 0; column < selects.front().size(); ++column) {
      Ranges values;
      for (const auto& items : selects) {
        if (column < items.size()) values.push_back({items[column].begin, items[column].end});
      }
      if (Mixes(values)) return true;
    }
    return false;
  }

  bool InCall(size_t name) const {
    if (IsAnyOf(name, {"coalesce", "greatest", "least", "nullif", "ifnull"})) {
      return Mixes(ListFrom(name + 2));
    }
    const bool sum = IsAnyOf(name, {"pg_time_plus", "pg_time_minus"});
    const bool reads_clock =
        IsAnyOf(name, {"age", "date", "date_part", "date_trunc", "pg_date", "pg_extract", "pg_time",
                       "pg_timestamp", "pg_without_midnight", "to_char"});
    const bool takes_instant = IsAnyOf(name, {"pg_timestamptz", "pg_in_utc"});
    const Ranges values = sum || reads_clock || takes_instant ? ListFrom(name + 2) : Ranges();
    if (values.empty()) return false;
    if (sum) {
      return values.size() == 2 && (Shifts(values[0], values[1]) || Shifts(values[1], values[0]));
    }
    const uint32_t last = TypeOf(values.back());
    if (Is(name, "pg_timestamptz")) return last != kTimestamptz && last != kUnknown;
    const std::string first = Unquoted(statement_[values[0].begin].text);
    if (Is(name, "pg_in_utc")) return last == kDate || LacksZone(first);
    if (Is(name, "age") && values.size() == 1) return true;    // since midnight
    if (Is(name, "date_trunc") && last == kDate) return true;  // it gives a timestamptz
    const bool epoch = IsAnyOf(name, {"date_part", "pg_extract"}) && SameWord(first, "epoch");
    return !epoch && std::ranges::any_of(values, [&](TokenRange one) { return MayBeInstant(one); });
  }

  // Days and months have different lengths where clocks change; hours do not.
  bool Shifts(TokenRange time, TokenRange by) const {
    return TypeOf(time) == kTimestamptz && TypeOf(by) != kTimestamptz && MayHaveDays(by);
  }

  // A multiple of hours has none, however large it is.
  bool MayHaveDays(TokenRange by) const {
    while (statement_[by.begin].Is("(") && statement_.Matching(by.begin) + 1 == by.end) {
      by = {by.begin + 1, by.end - 1};
    }
    if (IsAnyOf(by.begin, {"pg_time_times", "pg_time_over"}) &&
        statement_.Matching(by.begin + 1) + 1 == by.end) {
      return std::ranges::none_of(ListFrom(by.begin + 2), [&](TokenRange factor) {
        return TypeOf(factor) == kInterval && !MayHaveDays(factor);
      });
    }
    const bool cast = Is(by.begin, "pg_interval") && statement_[by.begin + 3].Is(")");
    const Token& literal = statement_[by.begin + (cast ? 2 : 0)];
    if (literal.kind != TokenKind::kString || (!cast && by.end != by.begin + 1)) return true;
    const auto interval = ReadInterval(Unquoted(literal.text));
    return interval.has_value() && (interval->months != 0 || interval->days != 0);
  }

  const EditedStatement& statement_;
  const StatementTypes& types_;
};

}  // namespace

Report ZoneRefusal() {
  return NotSupported("a value that depends on a session time zone other than UTC",
                      "run SET TIME ZONE 'UTC', or connect with PGTZ=UTC or -Duser.timezone=UTC; "
                      "a timestamptz with an offset works in any session");
}

bool TextNeedsZone(uint32_t type, std::string_view text) {
  if (type == kTimestamptz) return LacksZone(text);
  if (type != ArrayOf(kTimestamptz)) return IsLocalTime(type) && SameWord(text, "now");
  PgArrayReader elements(text);
  while (const auto element = elements.Next()) {
    if (LacksZone(element->value_or(""))) return true;
  }
  return false;
}

bool CastNeedsZone(uint32_t from, uint32_t to) {
  return (from == kTimestamptz && IsLocalTime(to)) || (to == kTimestamptz && IsLocalTime(from));
}

bool StatementNeedsZone(SqlConnection& connection, std::string_view sql,
                        const NewColumns* new_columns) {
  std::set<std::string> seen;
  std::vector<std::string> unread = {std::string(sql)};
  while (!unread.empty()) {
    const std::string text = std::move(unread.back());
    unread.pop_back();
    const EditedStatement statement(text);
    const StatementTypes types(connection, statement, new_columns);
    if (text.empty() || ZoneUses(statement, types).Any()) return true;
    for (const std::string& table : types.Tables()) {
      if (!seen.insert(absl::AsciiStrToLower(table)).second) continue;
      if (auto view = connection.ViewDefinition(table)) unread.push_back(*std::move(view));
    }
  }
  return false;
}

bool DefaultNeedsZone(SqlConnection& connection, const std::string& expression, uint32_t column) {
  const std::string query = absl::StrCat("SELECT ", expression);
  const EditedStatement statement(query);
  const StatementTypes types(connection, statement);
  return CastNeedsZone(types.OfSide(1, statement.size()), column) ||
         ZoneUses(statement, types).Any();
}

}  // namespace hexad::compute::sql
