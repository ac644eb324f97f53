// Operators, strings, arrays and names of expressions; functions that stand in FROM.
#include <algorithm>
#include <array>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "compute/sql/language/dialect_passes.h"
#include "compute/sql/language/statement_words.h"
#include "compute/sql/values/pg_types.h"

namespace hexad::compute::sql {
namespace {

bool IsLetter(char c) { return absl::ascii_isalpha(static_cast<unsigned char>(c)); }

// An operator that SQLite leaves to its users: see like_functions.cc.
constexpr char kLikeAnyLetters[] = "MATCH";

class Expressions {
 public:
  explicit Expressions(EditedStatement& statement) : statement_(statement) {}

  std::optional<Report> Translate() {
    for (size_t i = 0; i < statement_.size(); ++i) {
      FollowClause(i);
      const Token& token = statement_[i];
      if (token.kind == TokenKind::kEscapes) statement_.Replace(i, WithoutEscapes(token.text));
      if (token.kind == TokenKind::kSign) Sign(i);
      if (token.kind == TokenKind::kName) Schema(i);
      if (token.kind != TokenKind::kWord) continue;
      if (auto refusal = RefusalAt(i)) return refusal;
      Word(i);
    }
    return std::nullopt;
  }

 private:
  bool Is(size_t i, std::string_view word) const { return statement_.IsWord(i, word); }
  bool Opens(size_t i) const { return statement_[i].Is("(") && statement_.Matching(i) > i; }

  std::optional<Report> RefusalAt(size_t i) const {
    if (Is(i, "SIMILAR") && Is(i + 1, "TO")) return NotSupported("SIMILAR TO", "use ~ or LIKE");
    if (Is(i, "LATERAL") && (Opens(i + 1) || Is(i + 1, "GENERATE_SERIES"))) {
      return NotSupported("LATERAL", "use a subselect in the list of columns");
    }
    if (Is(i, "UNNEST") && Opens(i + 1) && FindInCall(i, ",") < statement_.Matching(i + 1)) {
      return NotSupported("unnest of several arrays",
                          "join unnest(a) WITH ORDINALITY with unnest(b) WITH ORDINALITY");
    }
    if (Is(i, "JSON_EACH") && Opens(i + 1)) {  // SQLite's has other columns and values
      return NotSupported("json_each", "use jsonb_each, json_each_text or json_array_elements");
    }
    if (Is(i, "DISTINCT") && Is(i + 1, "ON")) {
      return NotSupported("SELECT DISTINCT ON", "use row_number() OVER (PARTITION BY ...)");
    }
    if (AtTimeZone(i) && !SameWord(Unquoted(statement_[i + 3].text), "utc")) {
      return NotSupported("AT TIME ZONE with another zone than 'UTC'",
                          "times are kept in UTC; convert them where they are shown");
    }
    return std::nullopt;
  }

  // Whether a comma parts the tables of FROM, or something else; for each parenthesis.
  void FollowClause(size_t i) {
    if (statement_[i].Is("(")) from_.push_back(false);
    if (statement_[i].Is(")") && from_.size() > 1) from_.pop_back();
    if (Is(i, "FROM")) from_.back() = true;
    if (Is(i, "WHERE") || Is(i, "SET") || Is(i, "SELECT") || Is(i, "GROUP") || Is(i, "ORDER")) {
      from_.back() = false;
    }
  }

  void Sign(size_t i) {
    const Token& sign = statement_[i];
    if (sign.text.find('~') != std::string_view::npos && i > 0 && EndsOperand(statement_, i - 1)) {
      Match(i, i + 1, sign.text);
    }
    if (sign.Is("[") && IsArrayOfColumn(i)) return;
    // "int[]" is a type.
    const bool subscript = sign.Is("[") && statement_.Matching(i) > i + 1;
    if (subscript && i > 0 && !Is(i - 1, "ARRAY") && EndsOperand(statement_, i - 1)) Element(i);
  }

  // A definition's "a int[3]" and "a varchar(5)[][]" become "a int[]" and "a varchar[(5)]": there
  // an array has any size, and SQLite wants no length before the brackets.
  bool IsArrayOfColumn(size_t i) {
    if (i < array_end_) return true;
    if ((!Is(0, "CREATE") && !Is(0, "ALTER")) || statement_.Matching(i) == i) return false;
    size_t type = i - 1;
    if (statement_[type].Is(")")) type = statement_.Matching(type) - 1;
    const bool is_type = type > 0 && type < i && FindPgType(statement_[type].text) != nullptr &&
                         statement_[type - 1].kind != TokenKind::kSign &&
                         !IsReserved(statement_, type - 1);
    if (!is_type) return false;
    array_end_ = TypeAt(statement_, type).end;
    statement_.PutAfter(type, "[");
    statement_.Drop(i);
    statement_.DropFrom(i + 1, statement_.Matching(i));
    statement_.DropFrom(statement_.Matching(i) + 1, array_end_);
    return true;
  }

  // array[n]
  void Element(size_t i) {
    statement_.Replace(i, ", ");
    statement_.Replace(statement_.Matching(i), ")");
    size_t start = statement_.Matching(i - 1);
    const bool call = statement_[start].Is("(") && start > 0 &&
                      !IsReserved(statement_, start - 1) &&
                      statement_[start - 1].kind == TokenKind::kWord;
    if (call) --start;
    while (start >= 2 && statement_[start - 1].Is(".")) start -= 2;
    statement_.PutBefore(start, "pg_element(");
  }

  // `op` stands from `first` up to `end`: ~ is a regular expression, ~~ a LIKE.
  void Match(size_t first, size_t end, std::string_view op) {
    const char* const no = op.front() == '!' ? " NOT" : "";
    const bool any_letters = op.back() == '*';
    const bool like = op.find("~~") != std::string_view::npos;
    const char* const sqlites = like ? (any_letters ? kLikeAnyLetters : "LIKE") : "REGEXP";
    statement_.DropFrom(first, end);
    statement_.Replace(first,
                       absl::StrCat(no, " ", sqlites, any_letters && !like ? " '(?i)' || " : " "));
  }

  // OPERATOR(pg_catalog.~)
  void Operator(size_t i) {
    const size_t close = statement_.Matching(i + 1);
    size_t at = i + 2;
    if (statement_[at + 1].Is(".")) at += 2;
    std::string op;
    for (size_t part = at; part < close; ++part) op += std::string(statement_[part].text);
    if (op.find('~') != std::string::npos) return Match(i, close + 1, op);
    statement_.DropFrom(i, close + 1);
    statement_.Replace(i, absl::StrCat(" ", op, " "));
  }

  void Collation(size_t i) {
    const size_t at = i + (statement_[i + 2].Is(".") ? 3 : 1);
    const std::string name = Unquoted(statement_[at].text);
    if (SameWord(name, "default")) {
      statement_.DropFrom(i, at + 1);
    } else if (name == "C" || name == "POSIX" || name == "ucs_basic") {
      statement_.DropFrom(i + 1, at);
      statement_.Replace(at, "BINARY");
    }
  }

  // "pg_catalog.x" and "public.x" are x; information_schema has names of its own.
  void Schema(size_t i) {
    if (!statement_[i + 1].Is(".") || (i > 0 && statement_[i - 1].Is("."))) return;
    if (statement_.IsName(i, "information_schema")) {
      statement_.Replace(i + 2,
                         absl::StrCat("information_schema_",
                                      absl::AsciiStrToLower(Unquoted(statement_[i + 2].text))));
    } else if (!statement_.IsName(i, "pg_catalog") && !statement_.IsName(i, "public")) {
      return;
    }
    statement_.DropFrom(i, i + 2);
  }

  // x = ANY (array) is an IN, x <> ALL (array) a NOT IN; x LIKE ANY (array) looks at each pattern.
  void Quantified(size_t i) {
    if (!Opens(i + 1) || i == 0) return;
    const bool pattern = Is(i - 1, "LIKE") || Is(i - 1, "ILIKE") ||
                         statement_[i - 1].text.find("~~") != std::string_view::npos;
    if (pattern && !Is(i + 2, "SELECT")) {
      // Not like any of them is NOT (like all of them).
      const bool no = Is(i - 2, "NOT") || statement_[i - 1].text.starts_with('!');
      return statement_.Replace(i, Is(i, "ALL") != no ? "pg_all" : "pg_any");
    }
    const bool any = statement_[i - 1].Is("=") && !Is(i, "ALL");
    const bool all = (statement_[i - 1].Is("<>") || statement_[i - 1].Is("!=")) && Is(i, "ALL");
    if (!any && !all) return;
    statement_.Replace(i - 1, any ? " IN " : " NOT IN ");
    statement_.Drop(i);
    if (Is(i + 2, "SELECT") || Is(i + 2, "VALUES") || Is(i + 2, "WITH")) return;
    statement_.Replace(i + 1, "(SELECT value FROM unnest(");
    statement_.Replace(statement_.Matching(i + 1), "))");
  }

  void Array(size_t i) {
    const size_t close = statement_.Matching(i + 1);
    if (close <= i + 1) return;
    if (statement_[i + 1].Is("[")) {
      statement_.Replace(i, "pg_array");
      statement_.Replace(i + 1, "(");
      statement_.Replace(close, ")");
    } else if (Is(i + 2, "SELECT") || Is(i + 2, "WITH") || Is(i + 2, "VALUES")) {
      statement_.Drop(i);
      statement_.Replace(i + 1, "(WITH pg_elements(element) AS (");
      statement_.Replace(close, ") SELECT coalesce(array_agg(element), '{}') FROM pg_elements)");
    }
  }

  // What a series gives: times for generate_series(a, b, interval '1 day'), without a zone if `a`
  // is a timestamp.
  const char* ValueOfSeries(size_t i) const {
    if (!Is(i, "GENERATE_SERIES")) return "value";
    const size_t close = statement_.Matching(i + 1);
    int argument = 0;
    bool times = false;
    bool zoned = true;
    for (size_t at = i + 2; at < close; at = std::max(at, statement_.Matching(at)) + 1) {
      const Token& token = statement_[at];
      if (token.Is(",")) ++argument;
      const bool literal = token.kind == TokenKind::kString;
      const bool interval =
          Is(at, "INTERVAL") || (literal && std::ranges::any_of(token.text, IsLetter));
      times = times || (argument == 2 && interval);
      if (argument == 0 && Is(at, "LOCALTIMESTAMP")) zoned = false;
      if (argument == 0 && Is(at, "TIMESTAMP")) {
        zoned = TypeAt(statement_, at).name.ends_with("with time zone");
      }
    }
    if (!times) return "value";
    return zoned ? "pg_timestamptz(value)" : "pg_timestamp(value)";
  }

  // A function among the tables is a table whose column has its alias' name.
  void FunctionInFrom(size_t i) {
    if (!Opens(i + 1) || i == 0) return;
    size_t before = i - 1;
    if (before >= 2 && statement_[before].Is(".")) before -= 2;
    const bool table =
        Is(before, "FROM") || Is(before, "JOIN") || (statement_[before].Is(",") && from_.back());
    if (!table || IsLateral(statement_, i)) return;
    const size_t close = statement_.Matching(i + 1);
    size_t at = close + 1;
    const bool counted = Is(at, "WITH") && Is(at + 1, "ORDINALITY");
    if (counted) at += 2;
    if (Is(at, "AS")) ++at;
    std::string alias = absl::AsciiStrToLower(std::string(statement_[i].text));
    const bool named =
        statement_[at].kind == TokenKind::kName ||
        (statement_[at].kind == TokenKind::kWord && !IsReserved(statement_, at) && !IsJoin(at));
    if (named) alias = std::string(statement_[at++].text);
    std::string first = alias;
    std::string second = "ordinality";
    if (named && Opens(at)) {
      const size_t end = statement_.Matching(at);
      if (end > at + 1) first = std::string(statement_[at + 1].text);
      if (end > at + 3) second = std::string(statement_[at + 3].text);
      at = end + 1;
    }
    statement_.PutBefore(
        i, absl::StrCat("(SELECT ", ValueOfSeries(i), " AS ", first,
                        counted ? absl::StrCat(", ordinality AS ", second) : "", " FROM "));
    statement_.DropFrom(close + 1, at);
    statement_.PutAfter(close, absl::StrCat(") AS ", alias));
  }

  bool IsJoin(size_t i) const {
    for (const char* word :
         {"CROSS", "INNER", "LEFT", "RIGHT", "FULL", "NATURAL", "FOR", "WINDOW", "FETCH"}) {
      if (Is(i, word)) return true;
    }
    return false;
  }

  // A function that PostgreSQL calls without parentheses.
  void Constant(size_t i) {
    for (const char* name :
         {"current_user", "session_user", "current_role", "current_catalog", "current_schema"}) {
      const bool column = i > 0 && (statement_[i - 1].Is(".") || Is(i - 1, "AS"));
      if (Is(i, name) && !statement_[i + 1].Is("(") && !statement_[i + 1].Is(".") && !column) {
        statement_.PutAfter(i, "()");
      }
    }
    // SQLite's has no fractions: it would lie before what now() has kept.
    const bool named = i > 0 && (statement_[i - 1].Is(".") || Is(i - 1, "AS"));
    const bool local = Is(i, "LOCALTIMESTAMP");
    if ((local || Is(i, "CURRENT_TIMESTAMP")) && !named) {
      const size_t digits = Opens(i + 1) ? statement_.Matching(i + 1) + 1 : i + 1;
      statement_.DropFrom(i + 1, digits);
      statement_.Replace(i, local ? "pg_timestamp(now())" : "now()");
    }
  }

  // date '2026-01-31', interval '1' day
  void TimeLiteral(size_t i) {
    statement_.Replace(i, absl::StrCat(std::string(FindPgType(statement_[i].text)->cast), "("));
    if (IsUnitOfTime(statement_, i + 2)) {
      statement_.Replace(i + 2, absl::StrCat(" || ' ", std::string(statement_[i + 2].text), "')"));
    } else {
      statement_.PutAfter(i + 1, ")");
    }
  }
  bool AtTimeZone(size_t i) const { return Is(i, "AT") && Is(i + 1, "TIME") && Is(i + 2, "ZONE"); }

  // The first such word among a call's arguments, itself not in parentheses; its end if none.
  size_t FindInCall(size_t i, std::string_view word) const {
    const size_t close = statement_.Matching(i + 1);
    size_t at = i + 2;
    while (at < close && !Is(at, word) && !statement_[at].Is(word))
      at = std::max(at, statement_.Matching(at)) + 1;
    return std::min(at, close);
  }
  // Calls whose arguments are parted by words: extract(year FROM x), position(a IN b).
  void Worded(size_t i) {
    const size_t close = statement_.Matching(i + 1);
    const size_t from = FindInCall(i, "FROM");
    const size_t length = FindInCall(i, "FOR");
    const size_t in = FindInCall(i, "IN");
    if (Is(i, "EXTRACT") && from == i + 3) {
      statement_.Replace(i, "pg_extract");
      statement_.Replace(i + 2, absl::StrCat("'", Unquoted(statement_[i + 2].text), "'"));
      statement_.Replace(from, ", ");
    } else if (Is(i, "SUBSTRING") && std::min(from, length) < close) {
      statement_.Replace(i, "pg_substring");
      if (from < close) statement_.Replace(from, ", ");
      if (length < close) statement_.Replace(length, from < close ? ", " : ", 1, ");
    } else if (Is(i, "TRIM") && from < close) {
      const bool left = Is(i + 2, "LEADING");
      const bool right = Is(i + 2, "TRAILING");
      if (left || right || Is(i + 2, "BOTH")) statement_.Drop(i + 2);
      const bool blanks = from == i + (left || right || Is(i + 2, "BOTH") ? 3 : 2);
      const std::string name = left ? "ltrim" : (right ? "rtrim" : "btrim");
      statement_.Replace(i, absl::StrCat("pg_", name));
      statement_.Replace(from, blanks ? "' ', " : ", ");
    } else if (Is(i, "POSITION") && in < close) {
      statement_.Replace(i, "pg_position");
      statement_.Replace(in, ", ");
    } else {
      Renamed(i);
    }
  }

  // Functions that SQLite has too, where they give something else.
  void Renamed(size_t i) {
    constexpr std::array<std::string_view, 7> kBeforeTable = {"from",  "into",       "join", "on",
                                                              "table", "references", "with"};
    const auto follows = [&](std::string_view word) { return i > 0 && Is(i - 1, word); };
    if (std::ranges::any_of(kBeforeTable, follows)) return;
    for (const char* name : {"format", "lower", "substr", "substring", "upper"}) {
      if (Is(i, name)) statement_.Replace(i, absl::StrCat("pg_", name));
    }
  }

  void Word(size_t i) {
    Schema(i);
    if (IsTimeLiteral(statement_, i)) TimeLiteral(i);
    if (Opens(i + 1)) Worded(i);
    Constant(i);
    if (Is(i, "OPERATOR") && Opens(i + 1)) Operator(i);
    if (Is(i, "COLLATE")) Collation(i);
    if (Is(i, "ANY") || Is(i, "SOME") || Is(i, "ALL")) Quantified(i);
    if (Is(i, "ARRAY")) Array(i);
    if (Is(i, "ILIKE")) statement_.Replace(i, kLikeAnyLetters);
    if (Is(i, "LIMIT") && Is(i + 1, "ALL")) statement_.Replace(i + 1, "9223372036854775807");
    if ((Is(i, "LEFT") || Is(i, "RIGHT")) && Opens(i + 1)) {
      statement_.Replace(
          i, absl::StrCat("\"", absl::AsciiStrToLower(std::string(statement_[i].text)), "\""));
    }
    for (const char* name : {"generate_series", "unnest", "pg_partition_ancestors"}) {
      if (Is(i, name)) FunctionInFrom(i);
    }
  }

  EditedStatement& statement_;
  std::vector<bool> from_ = {false};
  size_t array_end_ = 0;  // behind the last column's type that was one
};

}  // namespace

std::optional<Report> TranslateExpressions(EditedStatement& statement) {
  if (auto refusal = Expressions(statement).Translate()) return refusal;
  TranslateAggregates(statement);
  TranslateJson(statement);
  if (auto refusal = TranslateCasts(statement)) return refusal;
  TranslateTimes(statement);
  return std::nullopt;
}

}  // namespace hexad::compute::sql
