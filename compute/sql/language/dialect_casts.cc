// x::type and CAST(x AS type) become a call, or a CAST where SQLite's means the same; data -> 'a'
// is a call.
#include <algorithm>
#include <array>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "compute/sql/language/dialect_passes.h"
#include "compute/sql/language/operand_ranges.h"
#include "compute/sql/language/statement_words.h"
#include "compute/sql/values/binary_values.h"
#include "compute/sql/values/pg_types.h"
#include "compute/sql/values/types.h"

namespace hexad::compute::sql {
namespace {

constexpr std::array<std::string_view, 46> kReserved = {
    "all",     "and",      "any",        "as",        "between", "by",     "case",    "check",
    "default", "distinct", "else",       "escape",    "except",  "from",   "group",   "having",
    "ilike",   "in",       "index",      "intersect", "into",    "is",     "isnull",  "join",
    "key",     "like",     "limit",      "not",       "notnull", "offset", "on",      "or",
    "order",   "primary",  "references", "returning", "select",  "set",    "similar", "table",
    "then",    "union",    "using",      "values",    "when",    "where"};

Report NoSuchType(const std::string& name) {
  return {.sqlstate = "42704",
          .message = absl::StrCat("type \"", name, "\" does not exist"),
          .detail = {},
          .hint = {}};
}

// "text" follows, so that a name is wanted of what is a number otherwise.
bool ToText(const EditedStatement& statement, size_t at) {
  if (!statement[at].Is("::")) return false;
  const PgType* const next = FindPgType(TypeAt(statement, at + 1).name);
  return next != nullptr && next->category == 'S';
}

// What stands around x for SQLite. `next` follows the cast.
struct Around {
  std::string before;
  std::string after;
};
std::optional<Around> CastTo(const EditedStatement& statement, const WrittenType& written,
                             const PgType& type, size_t next) {
  if (written.array && ArrayOf(type.oid) != 0) {
    // For SQLite a text, as anything that is called so; for drivers what it was.
    return Around{"CAST(", absl::StrCat(" AS TEXT_", ArrayOf(type.oid), ")")};
  }
  const std::string function = absl::StrCat("pg_", std::string(type.name), "(");
  const auto argument = [&](size_t i) {
    return std::string(statement[written.arguments + i].text);
  };
  if (written.array || type.cast == "text") {
    const bool cut = type.shown.starts_with("character") && !written.array;
    if (cut && written.arguments != 0)
      return Around{function, absl::StrCat(", ", argument(1), ")")};
    const bool one = written.name == "char" || written.name == "character";
    if (cut && one) return Around{function, ", 1)"};
    return Around{"CAST(", " AS TEXT)"};
  }
  if (type.cast.empty()) return std::nullopt;
  if (type.name == "numeric" && written.arguments != 0) {
    const bool scale = statement[written.arguments + 2].Is(",");
    return Around{function, absl::StrCat(", ", argument(1), ", ", scale ? argument(3) : "0", ")")};
  }
  const bool names = type.name == "regclass" && ToText(statement, next);
  return Around{absl::StrCat(names ? "pg_regclass_name" : std::string(type.cast), "("), ")"};
}

// Of jsonb and arrays, sign by sign; the longer ones first.
struct Operator {
  std::string_view signs;
  std::string_view function;
};
constexpr std::array kOperators = {Operator{"->>", "pg_json_text"},
                                   Operator{"->", "pg_json_get"},
                                   Operator{"#>>", "pg_json_text_deep"},
                                   Operator{"#>", "pg_json_get_deep"},
                                   Operator{"#-", "pg_json_without_deep"},
                                   Operator{"@>", "pg_contains"},
                                   Operator{"<@", "pg_contained"},
                                   Operator{"&&", "pg_overlaps"},
                                   Operator{"?", "pg_has_key"}};

class Casts {
 public:
  explicit Casts(EditedStatement& statement) : statement_(statement) {}

  std::optional<Report> Translate() {
    for (size_t i = 1; i < statement_.size(); ++i) {
      std::optional<Report> refusal;
      if (statement_[i].Is("::")) refusal = Behind(i);
      if (statement_.IsWord(i, "CAST")) refusal = Called(i);
      if (statement_.IsWord(i, "AT")) AtTimeZone(i);
      if (refusal.has_value()) return refusal;
    }
    for (size_t i = 1; i < statement_.size(); ++i) {
      for (const Operator& known : kOperators) {
        if (!Stands(known, i)) continue;
        if (auto refusal = Call(known, i)) return refusal;
        break;
      }
    }
    return std::nullopt;
  }

 private:
  // x::type binds closer than any operator.
  std::optional<Report> Behind(size_t i) {
    if (!EndsOperand(statement_, i - 1)) return std::nullopt;  // SQLite says what is wrong with it
    if (ConstantDefault(statement_, i - 1).has_value()) return std::nullopt;
    const bool zone = i >= 4 && statement_.IsWord(i - 4, "AT") && statement_.IsWord(i - 3, "TIME");
    if (zone) return std::nullopt;
    const WrittenType written = TypeAt(statement_, i + 1);
    const PgType* const type = FindPgType(written.name);
    if (type == nullptr) return NoSuchType(written.name);
    const auto around = CastTo(statement_, written, *type, written.end);
    if (!around.has_value()) return NoSuchCast(written);
    const size_t start = StartOfPrimary(statement_, i, starts_);
    statement_.PutBefore(start, around->before);
    statement_.DropFrom(i, written.end);
    statement_.PutAfter(written.end - 1, around->after);
    starts_[written.end - 1] = start;
    return std::nullopt;
  }

  // x AT TIME ZONE 'UTC': of a time with a zone, what the clock shows there; of one without, when
  // that is. In UTC both are the same text, of another type.
  void AtTimeZone(size_t i) {
    if (!statement_.IsWord(i + 1, "TIME") || !statement_.IsWord(i + 2, "ZONE")) return;
    const bool cast = statement_[i + 4].Is("::");
    const size_t end = std::min(cast ? TypeAt(statement_, i + 5).end : i + 4, statement_.size());
    const size_t start = StartOfPrimary(statement_, i, starts_);
    statement_.PutBefore(start, "pg_in_utc(");
    statement_.DropFrom(i, end);
    statement_.PutAfter(end - 1, ")");
    starts_[end - 1] = start;
  }

  // CAST(x AS type). A type that only SQLite knows is left to it; text is the same for both.
  std::optional<Report> Called(size_t i) {
    const size_t at = TypeInCast(statement_, i);
    if (at == 0) return std::nullopt;
    const size_t close = statement_.Matching(i + 1);
    const WrittenType written = TypeAt(statement_, at);
    const PgType* const type = FindPgType(written.name);
    const bool same = type != nullptr && type->oid == kText && !written.array;
    if (type == nullptr || same || written.end != close) return std::nullopt;
    const auto around = CastTo(statement_, written, *type, close + 1);
    if (!around.has_value()) return NoSuchCast(written);
    statement_.Replace(i, around->before);
    statement_.Drop(i + 1);
    statement_.DropFrom(at - 1, close);
    statement_.Replace(close, around->after);
    return std::nullopt;
  }

  bool Stands(const Operator& known, size_t i) const {
    for (size_t sign = 0; sign < known.signs.size(); ++sign) {
      if (statement_[i + sign].text != known.signs.substr(sign, 1)) return false;
    }
    const TokenKind next = statement_[i + 1].kind;
    const bool parameter =
        known.signs == "?" && next != TokenKind::kString && next != TokenKind::kParameter;
    return !parameter && EndsOperand(statement_, i - 1);
  }

  // data -> '$.a.b' is a path for SQLite, and a key for PostgreSQL.
  std::optional<Report> Call(const Operator& is, size_t i) {
    const size_t right = i + is.signs.size();
    const std::string_view key = statement_[right].text;
    const bool path = key.starts_with("'$.") || key.starts_with("'$[") || key == "'$'";
    if (path && is.signs[0] == '-') {
      return NotSupported("a JSON path after -> or ->>", "write data #>> '{a,b}'");
    }
    if (right >= statement_.size()) return std::nullopt;
    const size_t end = EndFrom(statement_, right + (statement_[right].Is("-") ? 1 : 0));
    const size_t start = StartBefore(statement_, i, starts_);
    const size_t last = std::min(end, statement_.size()) - 1;
    statement_.PutBefore(start, absl::StrCat(std::string(is.function), "("));
    statement_.DropFrom(i, right);
    statement_.Replace(i, ", ");
    statement_.PutAfter(last, ")");
    starts_[last] = start;  // the next arrow need not look through all of them
    return std::nullopt;
  }

  static Report NoSuchCast(const WrittenType& written) {
    return NotSupported(absl::StrCat("a cast to ", written.name), "times are text here");
  }

  EditedStatement& statement_;
  CastStarts starts_;
};

}  // namespace

bool IsReserved(const EditedStatement& statement, size_t i) {
  const Token& token = statement[i];
  return token.kind == TokenKind::kWord &&
         std::ranges::any_of(kReserved, [&](auto word) { return SameWord(word, token.text); });
}

bool EndsOperand(const EditedStatement& statement, size_t i) {
  const Token& token = statement[i];
  if (token.kind == TokenKind::kSign) return token.Is(")") || token.Is("]");
  return !IsReserved(statement, i);
}

WrittenType TypeAt(const EditedStatement& statement, size_t at) {
  WrittenType type;
  if (statement.IsName(at, "pg_catalog") && statement[at + 1].Is(".")) at += 2;
  const auto take = [&](std::string_view word) {
    if (!statement.IsWord(at, word)) return false;
    type.name = absl::StrCat(type.name, " ", std::string(word));
    ++at;
    return true;
  };
  const bool quoted = statement[at].kind == TokenKind::kName;
  type.name = absl::AsciiStrToLower(Unquoted(statement[at].text));
  if (quoted && type.name == "char") type.name = "\"char\"";
  ++at;
  if (type.name == "double") take("precision");
  if (type.name == "character" || type.name == "bit") take("varying");
  if (statement[at].Is("(") && statement.Matching(at) != at) {
    type.arguments = at;
    at = statement.Matching(at) + 1;
  }
  const bool zoned = type.name == "timestamp" || type.name == "time";
  if (zoned && statement.IsWord(at + 1, "time") && (take("with") || take("without"))) {
    take("time");
    take("zone");
  }
  while (statement[at].Is("[") && statement.Matching(at) != at) {
    type.array = true;
    at = statement.Matching(at) + 1;
  }
  type.end = at;
  return type;
}

size_t TypeInCast(const EditedStatement& statement, size_t cast) {
  if (!statement[cast + 1].Is("(")) return 0;
  const size_t close = statement.Matching(cast + 1);
  size_t as = cast + 2;
  while (as < close && !statement.IsWord(as, "AS")) as = std::max(as, statement.Matching(as)) + 1;
  return as < close ? as + 1 : 0;
}

std::optional<Report> TranslateCasts(EditedStatement& statement) {
  return Casts(statement).Translate();
}

}  // namespace hexad::compute::sql
