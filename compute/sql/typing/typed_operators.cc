#include "compute/sql/typing/typed_operators.h"

#include <algorithm>
#include <array>
#include <string>

#include "absl/strings/str_cat.h"
#include "compute/sql/functions/kept_values.h"
#include "compute/sql/language/dialect_passes.h"
#include "compute/sql/language/tokens.h"
#include "compute/sql/values/binary_values.h"
#include "compute/sql/values/json_values.h"
#include "compute/sql/values/pg_types.h"
#include "compute/sql/values/types.h"

namespace hexad::compute::sql {
namespace {

bool IsJson(uint32_t type) { return type == kJson || type == kJsonb; }

std::string Shown(uint32_t type) {
  if (type == kUnknown || type == kUnspecified) return "unknown";
  const bool array = IsArray(type);
  return absl::StrCat(FormatType(array ? ElementOf(type) : type, -1), array ? "[]" : "");
}

Report NoOperator(uint32_t left, std::string_view sign, uint32_t right) {
  return {.sqlstate = "42883",
          .message = absl::StrCat("operator does not exist: ", Shown(left), " ", std::string(sign),
                                  " ", Shown(right)),
          .detail = {},
          .hint = "cast the operands to types that have it"};
}

Report NotTold(uint32_t type, std::string_view sign) {
  return NotSupported(absl::StrCat(Shown(type), " ", std::string(sign),
                                   " with a value whose type the statement does not tell"),
                      "cast that value: x::jsonb, x::text");
}

// Behind an array: {9} is less than {10}, and {b} than {b,a}.
const char* ArrayOrder(uint32_t type) {
  const PgType* const element = FindPgType(ElementOf(type));
  const bool numbers = element != nullptr && element->category == 'N';
  return numbers ? " COLLATE pg_array_of_numbers" : " COLLATE pg_array_of_texts";
}

// A value of it has another text than SQLite gives it: true, 1e+15, a time with its zone.
bool HasOwnText(uint32_t type) {
  constexpr std::array<uint32_t, 5> kTypes = {kBool, kFloat8, kNumeric, kBytea, kTimestamptz};
  return std::ranges::count(kTypes, type) > 0;
}
std::string TextFunction(uint32_t type) {
  return absl::StrCat("pg_text_of_", std::string(FindPgType(type)->name));
}

}  // namespace

TypedOperators::Side TypedOperators::Before(size_t sign) const {
  if (const auto made = made_.find(sign); made != made_.end()) return made->second;
  const size_t begin = StartBefore(statement_, sign);
  return {{begin, sign}, types_.OfSide(begin, sign)};
}

// `sum`: all that binds closer than ||.
TypedOperators::Side TypedOperators::After(size_t begin, bool sum) const {
  size_t end = EndFrom(statement_, begin + (statement_[begin].Is("-") ? 1 : 0));
  while (sum && IsArithmetic(statement_, end)) end = EndFrom(statement_, end + 1);
  return {{begin, end}, types_.OfSide(begin, end)};
}

uint32_t TypedOperators::WantedBehind(size_t sign) const {
  const bool joins = sign > 1 && statement_[sign].Is("|") && statement_[sign - 1].Is("|");
  if (!joins && !statement_[sign].Is("-")) return kUnspecified;
  const uint32_t left = Before(joins ? sign - 1 : sign).type;
  if (left == kJsonb) return joins ? kJsonb : kText;
  return joins && IsArray(left) ? left : uint32_t{kUnspecified};
}

std::optional<Report> TypedOperators::Translate(size_t i) {
  const Token& token = statement_[i];
  if (token.kind == TokenKind::kWord && statement_[i + 1].Is("(")) {
    if (NestsArrays(i)) return NotSupported("an array of several dimensions", "use jsonb");
    if (!statement_.IsWord(i - 1, "INTO")) Cast(i);  // a table may be called log
  }
  const bool joins = token.Is("|") && statement_[i + 1].Is("|");
  const bool arrow = token.Is("-") && statement_[i + 1].Is(">");
  if ((!joins && !IsArithmetic(statement_, i)) || arrow) return std::nullopt;
  if (i == 0 || !EndsOperand(statement_, i - 1)) return std::nullopt;
  const Side left = Before(i);
  const Side right = After(i + (joins ? 2 : 1), joins);
  const auto counts = [](uint32_t type) { return IsJson(type) || IsArray(type); };
  if (counts(left.type) || counts(right.type)) {
    return joins ? Join(left, right, i) : Compute(left, right, i);
  }
  if (!joins) return std::nullopt;
  const auto is_text = [](uint32_t type) {
    const PgType* const known = FindPgType(type);
    return known == nullptr || known->category == 'S' || type == kUnknown || type == kBytea;
  };
  if (!is_text(left.type) && !is_text(right.type)) return NoOperator(left.type, "||", right.type);
  JoinTexts(left, right);
  return std::nullopt;
}

bool TypedOperators::NestsArrays(size_t name) const {
  const auto is = [&](std::string_view word) { return statement_.IsWord(name, word); };
  if (!is("pg_array") && !is("array_agg") && !is("pg_sorted_array")) return false;
  const TokenRange first =
      SumFrom(statement_, name + (statement_.IsWord(name + 2, "DISTINCT") ? 3 : 2));
  return IsArray(types_.OfExpression(first.begin, first.end));
}

bool TypedOperators::IsJsonText(TokenRange side) const {
  while (statement_[side.begin].Is("(") && statement_.Matching(side.begin) + 1 == side.end) {
    side = {side.begin + 1, side.end - 1};
  }
  return statement_.IsWord(side.begin, "pg_json_text") &&
         EndFrom(statement_, side.begin) == side.end;
}

bool TypedOperators::IsJsonb(const TokenRange& side) const {
  return types_.OfSide(side.begin, side.end) == kJsonb;
}

std::optional<Report> TypedOperators::Compare(size_t sign) {
  const bool compares = IsComparison(statement_, sign) || statement_.IsWord(sign, "BETWEEN") ||
                        statement_.IsWord(sign, "IN");
  if (!compares) return std::nullopt;
  const TokenRange left = SumBefore(statement_, sign);
  const TokenRange right = SumFrom(statement_, sign + (statement_[sign + 1].Is("(") ? 2 : 1));
  const auto is_one_of = [&](auto... signs) { return (statement_[sign].Is(signs) || ...); };
  const bool order = !left.empty() && !right.empty() &&
                     (is_one_of("<", ">", "<=", ">=") || statement_.IsWord(sign, "BETWEEN"));
  const bool equal = !left.empty() && !right.empty() && is_one_of("=", "<>", "!=");
  if ((order || equal) && (IsJsonb(left) || IsJsonb(right))) {
    statement_.PutAfter(left.end - 1, kJsonOrder);
    return std::nullopt;
  }
  const uint32_t compared = types_.OfSide(left.begin, left.end);
  if (order && IsArray(compared)) statement_.PutAfter(left.end - 1, ArrayOrder(compared));
  const bool text = !left.empty() && IsJsonText(left);
  if (right.empty() || (!text && !IsJsonText(right))) return std::nullopt;
  const TokenRange& other = text ? right : left;
  const PgType* const type = FindPgType(types_.OfSide(other.begin, other.end));
  if (type == nullptr || type->category != 'N') return std::nullopt;
  const std::string_view is = IsComparison(statement_, sign) ? statement_[sign].text : "=";
  return text ? NoOperator(kText, is, type->oid) : NoOperator(type->oid, is, kText);
}

void TypedOperators::Sort(size_t i) {
  const TokenRange sorted = SumFrom(statement_, i);
  if (sorted.empty()) return;
  const uint32_t type = types_.OfSide(sorted.begin, sorted.end);
  if (type == kJsonb) statement_.PutAfter(sorted.end - 1, kJsonOrder);
  if (IsArray(type)) statement_.PutAfter(sorted.end - 1, ArrayOrder(type));
}

void TypedOperators::JoinTexts(const Side& left, const Side& right) {
  for (const Side* side : {&left, &right}) {
    if (!HasOwnText(side->type)) continue;
    const Token& first = statement_[side->range.begin];
    if (first.kind == TokenKind::kNumber && side->range.end == side->range.begin + 1) {
      statement_.Replace(side->range.begin, QuotedText(first.text));  // 1.50 keeps its zero
      continue;
    }
    // The right side's operators are looked at later, and stay inside.
    const std::string call = absl::StrCat(" ", TextFunction(side->type), "(");
    if (side == &left) statement_.PutBefore(side->range.begin, call);
    if (side == &right) statement_.PutAfter(side->range.begin - 1, call);
    statement_.PutAfter(side->range.end - 1, EndOfTextCall(side->range));
  }
  const auto either = [&](uint32_t type) { return left.type == type || right.type == type; };
  const bool told = either(kText) || !either(kUnspecified);
  made_[right.range.end] = {{left.range.begin, right.range.end},
                            told ? uint32_t{kText} : uint32_t{kUnspecified}};
}

// With a text, each of them is its text.
std::optional<Report> TypedOperators::Join(const Side& left, const Side& right, size_t sign) {
  const auto either = [&](uint32_t type) { return left.type == type || right.type == type; };
  if (either(kUnspecified)) {
    return NotTold(left.type == kUnspecified ? right.type : left.type, "||");
  }
  if (IsArray(left.type) || IsArray(right.type)) {
    for (const Side* side : {&left, &right}) {
      if (IsArray(side->type) || side->type == kUnknown) continue;
      statement_.PutBefore(side->range.begin, "pg_array(");
      statement_.PutAfter(side->range.end - 1, ")");
    }
    Call("pg_array_join", left, right, sign);
  } else if (left.type == kJson && right.type == kJson) {
    return NoOperator(left.type, "||", right.type);
  } else if (either(kJsonb) && (IsJson(left.type) || left.type == kUnknown) &&
             (IsJson(right.type) || right.type == kUnknown)) {
    Call("pg_json_join", left, right, sign);
  } else {
    JoinTexts(left, right);
  }
  return std::nullopt;
}

std::optional<Report> TypedOperators::Compute(const Side& left, const Side& right, size_t sign) {
  const std::string_view is = statement_[sign].text;
  if (left.type != kJsonb || is != "-") return NoOperator(left.type, is, right.type);
  if (right.type == kUnspecified) return NotTold(left.type, is);
  Call(IsArray(right.type) ? "pg_json_without_all" : "pg_json_without", left, right, sign);
  return std::nullopt;
}

void TypedOperators::Call(std::string_view function, const Side& left, const Side& right,
                          size_t sign) {
  statement_.PutBefore(left.range.begin, absl::StrCat(std::string(function), "("));
  statement_.DropFrom(sign, right.range.begin);
  statement_.Replace(sign, ", ");
  statement_.PutAfter(right.range.end - 1, ")");
  const uint32_t type = IsArray(left.type) || IsArray(right.type)
                            ? (IsArray(left.type) ? left.type : right.type)
                            : uint32_t{kJsonb};
  made_[right.range.end] = {{left.range.begin, right.range.end}, type};
}

// What closes a TextFunction's call. A column of numeric(10,2) passes its scale.
std::string TypedOperators::EndOfTextCall(TokenRange value) const {
  const size_t last = value.end - 1;
  const bool column =
      IsAnyName(statement_[last]) &&
      (last == value.begin || (last == value.begin + 2 && statement_[last - 1].Is(".")));
  const int scale = column ? KeptTypeOf(types_.DeclaredOf(last)).Scale() : 0;
  return scale > 0 ? absl::StrCat(", ", scale, ")") : ")";
}

// concat(active, 'x') has a t where active || 'x' has true.
void TypedOperators::Show(size_t name) {
  for (const StatementItem& item : types_.ItemsFrom(name + 2)) {
    const uint32_t type = types_.OfSide(item.begin, item.end);
    if (!HasOwnText(type)) continue;
    const std::string function = type == kBool ? "pg_letter_of_bool" : TextFunction(type);
    statement_.PutAfter(item.begin - 1, absl::StrCat(function, "("));
    statement_.PutAfter(item.end - 1, EndOfTextCall({item.begin, item.end}));
  }
}

// Casts are calls here, or CAST(x AS TEXT). Only their own tokens change: x may have to as well.
void TypedOperators::Cast(size_t name) {
  const auto is = [&](std::string_view word) { return statement_.IsWord(name, word); };
  if (is("concat") || is("concat_ws") || is("pg_format")) return Show(name);
  const bool rounds = is("round") && types_.ItemsFrom(name + 2).size() == 1;
  if (rounds && types_.OfExpression(name + 2, statement_.Matching(name + 1)) == kFloat8) {
    return statement_.Replace(name, "pg_round");  // a half to the even one
  }
  for (const char* function : {"sqrt", "ln", "log"}) {
    const bool alone = is(function) && types_.ItemsFrom(name + 2).size() == 1;
    if (alone) return statement_.Replace(name, absl::StrCat("pg_", function));
  }
  const bool element = is("pg_element");
  const bool integer = is("pg_int2") || is("pg_int4") || is("pg_int8");
  const bool text = is("CAST") || is("pg_varchar") || is("pg_bpchar");
  if (!element && !integer && !text) return;
  const size_t open = name + 1;
  const size_t close = statement_.Matching(open);
  size_t end = open + 1;
  while (end < close && !statement_[end].Is(",") && !statement_.IsWord(end, "AS")) {
    end = std::max(end, statement_.Matching(end)) + 1;
  }
  if (is("CAST") && !statement_.IsWord(end + 1, "TEXT")) return;
  const uint32_t type = types_.OfExpression(open + 1, end);
  std::string function;
  if (integer && type == kFloat8) function = "pg_to_even";
  if (text && HasOwnText(type)) function = TextFunction(type);
  if (!function.empty()) {
    statement_.Replace(open, absl::StrCat("(", function, "("));
    statement_.Replace(
        end, absl::StrCat(EndOfTextCall({open + 1, end}), std::string(statement_[end].text)));
  }
  // An element is a text in its array.
  const PgType* const kept = element ? FindPgType(ElementOf(type)) : nullptr;
  if (kept == nullptr || (kept->category != 'N' && kept->category != 'B')) return;
  statement_.Replace(name, absl::StrCat(std::string(kept->cast), "(pg_element"));
  statement_.Replace(close, "))");
}

}  // namespace hexad::compute::sql
