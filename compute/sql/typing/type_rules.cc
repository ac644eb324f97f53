#include "compute/sql/typing/type_rules.h"

#include <algorithm>
#include <array>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "compute/sql/language/dialect_passes.h"
#include "compute/sql/language/statement_words.h"
#include "compute/sql/values/binary_values.h"
#include "compute/sql/values/pg_types.h"
#include "compute/sql/values/types.h"

namespace hexad::compute::sql {
namespace {

enum class Kind : uint8_t { kAny, kText, kNumber, kTruth, kTime, kInterval, kJson, kOther };

// Of the types that columns have; the catalogue's others go with everything.
Kind KindOf(uint32_t type) {
  switch (type) {
    case kText:
    case kVarchar:
      return Kind::kText;
    case kInt2:
    case kInt4:
    case kInt8:
    case kFloat4:
    case kFloat8:
    case kNumeric:
      return Kind::kNumber;
    case kBool:
      return Kind::kTruth;
    case kDate:
    case kTimestamp:
    case kTimestamptz:
      return Kind::kTime;
    case kTime:
    case kInterval:
      return Kind::kInterval;
    case kJson:
    case kJsonb:
      return Kind::kJson;
    case kUuid:
    case kBytea:
      return Kind::kOther;
    default:
      return IsArray(type) ? Kind::kOther : Kind::kAny;
  }
}

std::string Shown(uint32_t type) {
  if (KindOf(type) == Kind::kAny) return "unknown";
  return absl::StrCat(FormatType(IsArray(type) ? ElementOf(type) : type, -1),
                      IsArray(type) ? "[]" : "");
}

Report NoOperator(uint32_t left, std::string_view sign, uint32_t right) {
  return {.sqlstate = "42883",
          .message = absl::StrCat("operator does not exist: ", Shown(left), " ", std::string(sign),
                                  " ", Shown(right)),
          .detail = {},
          .hint = "cast one of them: x::text, x::int"};
}

// By what PostgreSQL calls SQLite's operators.
struct Pattern {
  std::string_view word;
  std::string_view sign;
};
constexpr std::array kPatterns = {Pattern{"LIKE", "~~"}, Pattern{"MATCH", "~~*"},
                                  Pattern{"REGEXP", "~"}};

// Functions whose first argument is of one kind; also as the dialect writes them.
constexpr std::string_view kOfTexts =
    " btrim char_length character_length initcap left length lpad ltrim pg_btrim pg_lower pg_ltrim"
    " pg_rtrim pg_substr pg_substring pg_upper regexp_replace repeat replace reverse right rpad"
    " rtrim split_part starts_with strpos translate trim ";
constexpr std::string_view kOfNumbers = " abs avg ceil ceiling exp floor ln round sqrt sum ";

}  // namespace

bool AreAlike(uint32_t a, uint32_t b) {
  const Kind first = KindOf(a);
  const Kind second = KindOf(b);
  if (first == Kind::kAny || second == Kind::kAny) return true;
  return first == second && (first != Kind::kOther || a == b);
}

std::optional<Report> NotCompared(uint32_t left, std::string_view sign, uint32_t right) {
  const bool json = left == kJson && KindOf(right) != Kind::kAny;  // only jsonb has an equal
  if (AreAlike(left, right) && !json) return std::nullopt;
  return NoOperator(left, sign, right);
}

std::optional<Report> Unmatched(std::string_view what, const std::vector<uint32_t>& types) {
  uint32_t first = kUnknown;
  for (const uint32_t type : types) {
    if (!AreAlike(first, type)) {
      return Report{.sqlstate = "42804",
                    .message = absl::StrCat(std::string(what), " types ", Shown(first), " and ",
                                            Shown(type), " cannot be matched"),
                    .detail = {},
                    .hint = "cast one of them: x::text, x::int"};
    }
    if (KindOf(first) == Kind::kAny) first = type;
  }
  return std::nullopt;
}

uint32_t TypeRules::TypeOf(TokenRange operand) const {
  return operand.empty() ? uint32_t{kUnknown} : types_.OfSide(operand.begin, operand.end);
}

std::optional<Report> TypeRules::RefusalAt(size_t i) const {
  if (IsComparison(statement_, i) || Is(i, "IN") || Is(i, "BETWEEN")) return Compared(i);
  if (IsArithmetic(statement_, i) || statement_[i].Is("%")) return Computed(i);
  for (const auto& [word, sign] : kPatterns) {
    if (!Is(i, word)) continue;
    const uint32_t type = TypeOf(SumBefore(statement_, i));
    if (!AreAlike(type, kText)) return NoOperator(type, sign, kUnknown);
  }
  return statement_[i + 1].Is("(") ? Called(i) : std::nullopt;
}

std::optional<Report> TypeRules::Compared(size_t sign) const {
  const uint32_t left = TypeOf(SumBefore(statement_, sign));
  if (KindOf(left) == Kind::kAny) return std::nullopt;
  std::vector<TokenRange> others;
  const bool list = Is(sign, "IN") && !Is(sign + 2, "SELECT") && !Is(sign + 2, "WITH");
  if (const uint32_t element = OfElements(sign + 1); element != kUnspecified) {
    return NotCompared(left, "=", element);
  }
  if (list && statement_[sign + 1].Is("(")) {
    for (const StatementItem& item : types_.ItemsFrom(sign + 2)) {
      others.push_back({item.begin, item.end});
    }
  } else {
    others.push_back(SumFrom(statement_, sign + 1));
    const size_t next = others[0].end;
    if (Is(sign, "BETWEEN") && Is(next, "AND")) others.push_back(SumFrom(statement_, next + 1));
  }
  const std::string_view is = IsComparison(statement_, sign) ? statement_[sign].text : "=";
  for (const TokenRange& other : others) {
    if (auto refusal = NotCompared(left, is, TypeOf(other))) return refusal;
  }
  return std::nullopt;
}

// = ANY (array), as the dialect writes it: IN (SELECT value FROM unnest(array)).
uint32_t TypeRules::OfElements(size_t open) const {
  const size_t call = open + 4;
  if (!Is(open + 1, "SELECT") || !Is(call, "UNNEST") || !statement_[call + 1].Is("(")) {
    return kUnspecified;
  }
  const uint32_t array = types_.OfExpression(call + 2, statement_.Matching(call + 1));
  return IsArray(array) ? ElementOf(array) : uint32_t{kUnspecified};
}

// Times, jsonb and arrays have their own: TimeSums, TypedOperators.
std::optional<Report> TypeRules::Computed(size_t sign) const {
  if (sign == 0 || !EndsOperand(statement_, sign - 1) || statement_[sign + 1].Is(">")) {
    return std::nullopt;
  }
  const size_t begin = sign + (statement_[sign + 1].Is("-") ? 2 : 1);
  const uint32_t left = types_.OfSide(StartBefore(statement_, sign), sign);
  const uint32_t right = types_.OfSide(begin, EndFrom(statement_, begin));
  const auto computes = [](uint32_t type) {
    const Kind kind = KindOf(type);
    return kind != Kind::kText && kind != Kind::kTruth;
  };
  if ((computes(left) && computes(right)) || KindOf(left) == Kind::kJson || IsArray(left)) {
    return std::nullopt;
  }
  return NoOperator(left, statement_[sign].text, right);
}

std::optional<Report> TypeRules::Called(size_t name) const {
  const std::string function = absl::AsciiStrToLower(std::string(statement_[name].text));
  const std::string word = absl::StrCat(" ", function, " ");
  const bool texts = kOfTexts.find(word) != std::string_view::npos;
  const bool numbers = kOfNumbers.find(word) != std::string_view::npos;
  const bool extreme = function == "max" || function == "min";
  const bool compares = function == "nullif";
  if (!texts && !numbers && !extreme && !compares) return std::nullopt;
  const auto arguments = types_.ItemsFrom(name + 2);
  if (arguments.empty()) return std::nullopt;
  const bool literal = arguments[0].alone() && statement_[name + 2].kind == TokenKind::kString;
  if (numbers && literal) give_(name + 2, kFloat8);
  if (compares && arguments.size() == 2) {
    return NotCompared(TypeOf({arguments[0].begin, arguments[0].end}), "=",
                       TypeOf({arguments[1].begin, arguments[1].end}));
  }
  const uint32_t type = TypeOf({arguments[0].begin, arguments[0].end});
  const Kind kind = KindOf(type);
  const bool sums = function == "sum" || function == "avg";
  const bool rounds = function == "round" && arguments.size() > 1 && type == kFloat8;
  const bool several = extreme && arguments.size() > 1;  // SQLite's greatest()
  const bool has = extreme ? kind != Kind::kTruth && kind != Kind::kJson && type != kUuid
                   : texts ? kind == Kind::kText || type == kBytea
                           : kind == Kind::kNumber || (sums && kind == Kind::kInterval);
  if (!several && (kind == Kind::kAny || (has && !rounds))) return std::nullopt;
  const std::string called = function.starts_with("pg_") ? function.substr(3) : function;
  return Report{.sqlstate = "42883",
                .message = absl::StrCat("function ", called, "(", Shown(type),
                                        rounds    ? ", integer"
                                        : several ? ", ..."
                                                  : "",
                                        ") does not exist"),
                .detail = {},
                .hint = several  ? "use greatest(a, b) or least(a, b)"
                        : texts  ? "cast the argument: x::text"
                        : rounds ? "cast the argument: x::numeric"
                                 : "cast the argument to a number: x::int, x::numeric"};
}

// --- truths --------------------------------------------------------------------------------------

std::optional<Report> TypeRules::Truth(const Level& level, size_t end) const {
  if (level.asks.empty() || level.begin >= end) return std::nullopt;
  if (end == level.begin + 1) give_(level.begin, kBool);
  const uint32_t type = TypeOf({level.begin, end});
  if (AreAlike(type, kBool)) return std::nullopt;
  return Report{.sqlstate = "42804",
                .message = absl::StrCat("argument of ", std::string(level.asks),
                                        " must be type boolean, not type ", Shown(type)),
                .detail = {},
                .hint = "compare it: x <> 0, x <> ''"};
}

// True: what came before token i ends there, and another expression begins behind it.
bool TypeRules::FollowTruth(Level& level, size_t i) const {
  if (Is(i, "BETWEEN")) level.between = true;
  if (Is(i, "AND") && std::exchange(level.between, false)) return false;
  const bool and_or = Is(i, "AND") || Is(i, "OR");
  if (and_or && level.asks.empty()) level.asks = Is(i, "AND") ? "AND" : "OR";
  const bool joins = Is(i, "ON") && !Is(i + 1, "CONFLICT");
  const bool not_in = Is(i, "NOT") && level.begin != i;
  if (and_or || joins || (Is(i, "NOT") && !not_in)) return true;
  if (Is(i, "WHERE") || Is(i, "HAVING") || Is(i, "WHEN") || statement_[i].Is(",")) return true;
  const bool distinct_from = Is(i, "FROM") && Is(i - 1, "DISTINCT");
  constexpr std::array<std::string_view, 20> kWords = {
      "AS",        "BY",   "ELSE",   "EXCEPT", "FROM",  "GROUP", "INNER",
      "INTERSECT", "INTO", "JOIN",   "LEFT",   "LIMIT", "ORDER", "RETURNING",
      "SET",       "THEN", "SELECT", "UNION",  "USING", "VALUES"};
  return !distinct_from && std::ranges::any_of(kWords, [&](auto word) { return Is(i, word); });
}

std::optional<Report> TypeRules::RefusalOfTruths() const {
  std::vector<Level> levels = {{1, ""}};
  for (size_t i = 1; i <= statement_.size(); ++i) {
    const bool opens = statement_[i].Is("(") || statement_[i].Is("[") || Is(i, "CASE");
    if (opens && statement_.Matching(i) > i) {
      levels.push_back({i + 1, ""});
      levels.back().searches = Is(i, "CASE") && Is(i + 1, "WHEN");
      continue;
    }
    Level& level = levels.back();
    const bool closes = i == statement_.size() || statement_.Matching(i) < i;
    if (!closes && !FollowTruth(level, i)) continue;
    if (auto refusal = Truth(level, i)) return refusal;
    if (closes && levels.size() > 1) {
      levels.pop_back();
      continue;
    }
    level.begin = i + 1;
    level.asks = Is(i, "WHERE")                    ? "WHERE"
                 : Is(i, "HAVING")                 ? "HAVING"
                 : Is(i, "ON")                     ? "JOIN/ON"
                 : Is(i, "WHEN") && level.searches ? "CASE/WHEN"
                 : Is(i, "AND")                    ? "AND"
                 : Is(i, "OR")                     ? "OR"
                 : Is(i, "NOT")                    ? "NOT"
                                                   : "";
  }
  return std::nullopt;
}

}  // namespace hexad::compute::sql
