// StatementTypes: what expressions give. SQLite's operators and functions, as they are here.
#include "compute/sql/typing/statement_types.h"

#include <algorithm>
#include <array>
#include <initializer_list>

#include "absl/strings/numbers.h"
#include "compute/sql/language/statement_words.h"
#include "compute/sql/typing/function_types.h"
#include "compute/sql/typing/operand_types.h"
#include "compute/sql/values/binary_values.h"
#include "compute/sql/values/pg_types.h"
#include "compute/sql/values/types.h"

namespace hexad::compute::sql {
namespace {

constexpr int kDeepest = 100;

bool IsInteger(uint32_t type) { return type == kInt2 || type == kInt4 || type == kInt8; }
bool IsTime(uint32_t type) { return type == kDate || type == kTimestamp || type == kTimestamptz; }
bool IsNumber(uint32_t type) { return IsInteger(type) || type == kFloat8 || type == kNumeric; }

// CAST(x AS type), where SQLite's is PostgreSQL's; TEXT_1007 is int4[], as the dialect writes it.
uint32_t OfWrittenCast(const std::string& type) {
  uint32_t array = 0;
  if (type.starts_with("TEXT_") && absl::SimpleAtoi(type.substr(5), &array)) return array;
  const uint32_t known =
      type.empty() ? uint32_t{kUnspecified} : uint32_t{TypeOfDeclared(type.c_str())};
  return IsNumber(known) || SameWord(type, "text") ? known : uint32_t{kUnspecified};
}

}  // namespace

bool StatementTypes::IsTooMuch(size_t tokens) const {
  looked_at_ += tokens;
  return depth_ > kDeepest || Exhausted();
}

bool StatementTypes::IsOneOf(size_t i, std::initializer_list<std::string_view> words) const {
  return statement_[i].kind == TokenKind::kWord &&
         std::ranges::any_of(words, [&](std::string_view word) { return Is(i, word); });
}

size_t StatementTypes::Next(size_t i) const { return std::max(i, statement_.Matching(i)) + 1; }

uint32_t StatementTypes::OfSide(size_t begin, size_t end) const {
  const bool literal = end == begin + 1 && statement_[begin].kind == TokenKind::kString;
  return literal ? uint32_t{kUnknown} : OfExpression(begin, end);
}

uint32_t StatementTypes::Either(uint32_t a, uint32_t b) {
  if (a == b || b == kUnknown) return a;
  if (a == kUnknown) return b;
  if (IsTime(a) && IsTime(b)) {
    return a == kTimestamptz || b == kTimestamptz ? kTimestamptz : kTimestamp;
  }
  if (!IsNumber(a) || !IsNumber(b)) return kUnspecified;
  if (a == kFloat8 || b == kFloat8) return kFloat8;
  if (!IsInteger(a) || !IsInteger(b)) return kNumeric;
  return a == kInt8 || b == kInt8 ? kInt8 : kInt4;
}

// --- lists ---------------------------------------------------------------------------------------

// At a comma, a clause, or with what it stands in.
size_t StatementTypes::EndOfItem(size_t i) const {
  const auto is_distinct_from = [this](size_t at) {
    return Is(at, "FROM") && Is(at - 1, "DISTINCT");
  };
  while (i < statement_.size() && !statement_[i].Is(",") && !statement_[i].Is(")") &&
         (is_distinct_from(i) ||
          !IsOneOf(i, {"FROM", "WHERE", "GROUP", "ORDER", "HAVING", "WINDOW", "LIMIT", "UNION",
                       "EXCEPT", "INTERSECT", "WHEN", "THEN", "ELSE", "END"}))) {
    i = Next(i);
  }
  return std::min(i, statement_.size());
}

std::vector<StatementItem> StatementTypes::ItemsFrom(size_t i) const {
  std::vector<StatementItem> items;
  for (;; ++i) {
    StatementItem item{i, EndOfItem(i), "", 0};
    i = item.end;
    if (item.end == item.begin) return items;
    const size_t last = item.end - 1;
    const bool name = IsAnyName(statement_[last]) && statement_.Matching(last) == last;
    if (name) item.name = Unquoted(statement_[last].text);
    const Token& before = statement_[last - 1];
    const bool after_operand = before.kind != TokenKind::kSign || before.Is(")");
    if (name && last > item.begin && after_operand && !Is(last - 1, "COLLATE") &&
        !IsOneOf(last, {"NULL", "ISNULL", "NOTNULL", "TRUE", "FALSE"})) {
      item.end = item.alias = last;
      if (Is(last - 1, "AS") && last - 1 > item.begin) item.end = last - 1;
    }
    items.push_back(std::move(item));
    if (!statement_[i].Is(",")) return items;
  }
}

// --- expressions ---------------------------------------------------------------------------------

uint32_t StatementTypes::OfExpression(size_t begin, size_t end) const {
  if (begin >= end || IsTooMuch(end - begin)) return kUnspecified;
  const Deeper deeper(depth_);
  if (end - begin > 2 && Is(end - 2, "COLLATE")) return OfExpression(begin, end - 2);
  const Operators found = OperatorsIn(begin, end);
  if (found.truth) return kBool;
  if (found.json || (found.joins != 0 && !found.sums.empty())) return kUnspecified;
  if (found.joins != 0) {
    const uint32_t first = OfExpression(begin, found.joins);
    return first == kJsonb || IsArray(first) ? first : uint32_t{kText};
  }
  if (found.bits) return kInt8;
  if (found.sums.empty()) {
    const bool has_sign = statement_[begin].Is("-") || statement_[begin].Is("+");
    return has_sign ? OfExpression(begin + 1, end) : OfOperand(begin, end);
  }
  uint32_t type = kUnknown;
  for (size_t i = 0; i <= found.sums.size(); ++i) {
    const size_t from = i == 0 ? begin : found.sums[i - 1] + 1;
    const uint32_t operand = OfExpression(from, i < found.sums.size() ? found.sums[i] : end);
    if (operand == kJsonb && i == 0) return operand;  // data - 'a'
    const auto number = [](uint32_t of) { return IsNumber(of) || of == kUnknown; };
    if (number(operand) && number(type)) {
      type = Either(type, operand);
    } else {
      type = i == 0 ? operand : OfTimes(type, operand, statement_[found.sums[i - 1]].text[0]);
    }
    if (type == kUnspecified) return type;
  }
  return type == kUnknown ? uint32_t{kUnspecified} : type;
}

// Outside of parentheses.
StatementTypes::Operators StatementTypes::OperatorsIn(size_t begin, size_t end) const {
  Operators found;
  bool after_operand = false;
  for (size_t i = begin; i < end; i = Next(i)) {
    const Token& token = statement_[i];
    const auto pair = [&](const char* first, const char* second) {
      return token.Is(first) && statement_[i + 1].Is(second);
    };
    const bool arithmetic =
        token.Is("+") || token.Is("-") || token.Is("*") || token.Is("/") || token.Is("%");
    if (pair("|", "|")) {
      if (found.joins == 0) found.joins = i;
      ++i;
    } else if (pair("-", ">")) {  // -> and ->>
      found.json = true;
      i += statement_[i + 2].Is(">") ? 2 : 1;
    } else if (pair("<", "<") || pair(">", ">")) {
      found.bits = true;
      ++i;
    } else if (token.Is("|") || token.Is("&") || token.Is("~")) {
      found.bits = true;
    } else if (IsTruth(i)) {
      found.truth = true;
    } else if (arithmetic && after_operand) {
      found.sums.push_back(i);
    }
    after_operand = token.kind != TokenKind::kSign || token.Is("(") || token.Is("[");
  }
  return found;
}

bool StatementTypes::IsTruth(size_t i) const {
  constexpr std::array<std::string_view, 7> kSigns = {"=", "<>", "!=", "<", ">", "<=", ">="};
  if (statement_[i].kind == TokenKind::kSign) {
    return std::ranges::count(kSigns, statement_[i].text) > 0;
  }
  return IsOneOf(i, {"AND", "OR", "NOT", "IS", "IN", "LIKE", "GLOB", "MATCH", "REGEXP", "BETWEEN",
                     "ISNULL", "NOTNULL"});
}

// A name, a literal, a call, or what stands in parentheses.
uint32_t StatementTypes::OfOperand(size_t begin, size_t end) const {
  if (end == begin + 1) return OfToken(begin);
  if (end == begin + 3 && statement_[begin + 1].Is(".")) return OfName(end - 1);
  const bool whole = Next(begin) == end;
  if (Is(begin, "CASE") && whole) return OfCase(begin + 1, end);
  if (statement_[begin].Is("(") && whole) {
    if (!IsOneOf(begin + 1, {"SELECT", "WITH"})) return OfExpression(begin + 1, end - 1);
    return OfColumn(query_of_[begin + 1], 0);
  }
  if (statement_[begin].kind != TokenKind::kWord || !statement_[begin + 1].Is("(")) {
    return kUnspecified;
  }
  size_t after = Next(begin + 1);
  while (IsOneOf(after, {"OVER", "FILTER"})) after = Next(after + 1);
  return after >= end ? OfCall(begin) : uint32_t{kUnspecified};
}

uint32_t StatementTypes::OfToken(size_t i) const {
  const Token& token = statement_[i];
  if (token.kind == TokenKind::kParameter || Is(i, "NULL")) return kUnknown;
  if (token.text.starts_with('\'')) return kText;
  if (IsOneOf(i, {"TRUE", "FALSE"})) return kBool;
  if (Is(i, "CURRENT_DATE")) return kDate;
  if (Is(i, "CURRENT_TIME")) return kTime;
  if (token.kind != TokenKind::kNumber) return IsAnyName(token) ? OfName(i) : kUnspecified;
  if (token.text.find_first_of(".eE") != std::string_view::npos) return kNumeric;
  int32_t ignored = 0;
  return absl::SimpleAtoi(std::string(token.text), &ignored) ? kInt4 : kInt8;
}

// Of a value that may be any of them.
uint32_t StatementTypes::OfAny(const std::vector<TokenRange>& values) const {
  uint32_t type = kUnknown;
  for (const TokenRange& value : values) type = Either(type, OfSide(value.begin, value.end));
  const bool literals = type == kUnknown && std::ranges::any_of(values, [&](const auto& value) {
                          return OfExpression(value.begin, value.end) == kText;
                        });
  return literals ? uint32_t{kText} : type;
}

// ... THEN a WHEN ... THEN b ELSE c END
uint32_t StatementTypes::OfCase(size_t i, size_t end) const {
  std::vector<TokenRange> values;
  while (i < end) {
    const size_t next = std::max(EndOfItem(i + 1), i + 1);
    if (IsOneOf(i, {"THEN", "ELSE"})) values.push_back({i + 1, next});
    i = next;
  }
  return OfAny(values);
}

uint32_t StatementTypes::OfFirstArgument(size_t name) const {
  const auto arguments = ItemsFrom(name + 2);
  return arguments.empty() ? uint32_t{kUnspecified}
                           : OfExpression(arguments[0].begin, arguments[0].end);
}

std::vector<TokenRange> StatementTypes::ArgumentsOf(size_t name) const {
  std::vector<TokenRange> values;
  for (const StatementItem& item : ItemsFrom(name + 2)) values.push_back({item.begin, item.end});
  return values;
}

// Of the column `value` of unnest or generate_series. The dialect casts a series of times.
uint32_t StatementTypes::OfSetFunction(size_t name) const {
  if (Is(name, "UNNEST")) return ElementOf(OfFirstArgument(name));
  const uint32_t type = OfAny(ArgumentsOf(name));
  return IsNumber(type) ? type : uint32_t{kUnspecified};
}

uint32_t StatementTypes::OfCall(size_t name) const {
  const std::string_view called = statement_[name].text;
  const auto same = [called](std::string_view known) { return SameWord(known, called); };
  if ((same("sum") || same("avg")) && OfFirstArgument(name) == kInterval) return kInterval;
  const bool part = same("substr") || same("pg_substr") || same("pg_substring");
  if (part && OfFirstArgument(name) == kBytea) return kBytea;
  const FunctionType known = TypeOfFunction(called);
  if (known.gives == Gives::kItsType) return known.type;
  const auto arguments = ItemsFrom(name + 2);
  if (arguments.empty()) return kUnspecified;
  const auto of = [&](size_t i) { return OfExpression(arguments[i].begin, arguments[i].end); };
  if (same("cast")) return OfWrittenCast(arguments[0].name);
  if (same("sum")) {
    const uint32_t type = of(0);
    if (IsInteger(type)) return kInt8;
    return IsNumber(type) ? type : uint32_t{kUnspecified};
  }
  if (same("date_trunc") && arguments.size() == 2) {
    const uint32_t type = of(1);
    return type == kDate ? uint32_t{kTimestamptz} : type;
  }
  if (arguments.size() == 2 && (same("pg_time_plus") || same("pg_time_minus"))) {
    const uint32_t second = of(1);  // a literal is of whatever type is wanted
    return OfTimes(of(0), second == kText ? uint32_t{kUnknown} : second,
                   same("pg_time_minus") ? '-' : '+');
  }
  if (same("pg_in_utc")) {
    const uint32_t type = of(0);
    if (type == kUnspecified) return type;
    return type == kTimestamp ? kTimestamptz : kTimestamp;
  }
  if (same("pg_json_get") || same("pg_json_get_deep")) return of(0) == kJsonb ? kJsonb : kJson;
  if (same("pg_element")) return ElementOf(of(0));
  if (same("pg_array")) {
    const uint32_t first = of(0);
    return ArrayOf(IsNumber(first) ? OfAny(ArgumentsOf(name)) : first);
  }
  if (same("avg")) return of(0) == kFloat8 ? kFloat8 : kNumeric;
  if (known.gives == Gives::kFraction) return of(0) == kNumeric ? kNumeric : kFloat8;
  if (known.gives == Gives::kFirst) return of(0);
  std::vector<TokenRange> values = ArgumentsOf(name);
  if (known.gives == Gives::kAnyOf) {
    const uint32_t type = OfAny(values);
    const bool mixes = same("ifnull") && std::ranges::any_of(values, [&](const TokenRange& value) {
                         const std::string_view text = statement_[value.begin].text;
                         return value.end == value.begin + 1 && text.starts_with('\'') &&
                                !IsValueOf(type, Unquoted(text));
                       });
    return mixes ? uint32_t{kText} : type;  // ifnull(age, 'n/a')
  }
  if (!same("lag") && !same("lead")) return kUnspecified;
  if (values.size() > 1) values.erase(values.begin() + 1);  // how far
  return OfAny(values);
}

// Of a sum with a time.
uint32_t StatementTypes::OfTimes(uint32_t a, uint32_t b, char sign) {
  const bool minus = sign == '-';
  if (sign == '*' || sign == '/') {
    const bool scaled = (a == kInterval && (IsNumber(b) || b == kUnknown)) ||
                        (b == kInterval && (IsNumber(a) || a == kUnknown));
    return scaled ? kInterval : kUnspecified;
  }
  if (sign != '+' && !minus) return kUnspecified;
  if (a == kInterval && (IsTime(b) || b == kTime) && !minus) std::swap(a, b);
  if (a == kTime && b == kDate && !minus) std::swap(a, b);
  if (a == kTime && b == kInterval) return a;
  if (a == kTime && b == kTime && minus) return kInterval;
  if (a == kDate && b == kTime && !minus) return kTimestamp;
  if (IsTime(a) && IsNumber(b)) return a;  // to a date days are added; with others it is an error
  if (IsTime(a) && b == kUnknown) return !minus ? a : (a == kDate ? kInt4 : kInterval);
  if (a == kDate && b == kDate && minus) return kInt4;
  if (a == kInterval && b == kUnknown) return a;
  if (b == kInterval) return a == kDate ? uint32_t{kTimestamp} : a;
  return IsTime(a) && IsTime(b) && minus ? uint32_t{kInterval} : uint32_t{kUnspecified};
}

std::vector<uint32_t> ResultTypesOf(SqlConnection& connection, std::string_view sql,
                                    sqlite3_stmt* statement) {
  const int columns = sqlite3_column_count(statement);
  bool computes = false;
  for (int i = 0; i < columns && !computes; ++i) {
    computes = sqlite3_column_decltype(statement, i) == nullptr;
  }
  if (!computes) return {};
  const EditedStatement tokens(sql);
  const StatementTypes inferred(connection, tokens);
  const std::vector<std::string> names = ResultNamesOf(statement);
  std::vector<uint32_t> types(names.size(), kUnspecified);
  for (size_t i = 0; i < names.size(); ++i) {
    if (sqlite3_column_decltype(statement, static_cast<int>(i)) != nullptr) continue;
    const uint32_t type = inferred.OfResult(names, i);
    if (!IsArray(type)) types[i] = type;  // whose values are told as text
  }
  return types;
}

std::vector<std::string> ResultNamesOf(sqlite3_stmt* statement) {
  std::vector<std::string> names;
  for (int i = 0; i < sqlite3_column_count(statement); ++i) {
    const char* const name = sqlite3_column_name(statement, i);
    names.emplace_back(name == nullptr ? "" : name);
  }
  return names;
}

}  // namespace hexad::compute::sql
