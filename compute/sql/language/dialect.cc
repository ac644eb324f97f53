#include "compute/sql/language/dialect.h"

#include <algorithm>
#include <array>
#include <span>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "compute/sql/language/dialect_passes.h"
#include "compute/sql/language/edited_statement.h"
#include "compute/sql/language/statement_words.h"
#include "compute/sql/values/sql_state.h"

namespace hexad::compute::sql {
namespace {

// Statements that begin so are rare, and are always looked at whole.
constexpr std::array<std::string_view, 6> kDdl = {"create", "alter",  "truncate",
                                                  "drop",   "vacuum", "lock"};

// Words of expressions that SQLite has not, or understands otherwise: alone, before a parenthesis
// or a bracket, and before another word.
constexpr std::array<std::string_view, 12> kAlone = {
    "interval",       "current_timestamp", "collate",      "current_catalog",
    "current_role",   "current_schema",    "current_user", "ilike",
    "localtimestamp", "session_user",      "public",       "pg_catalog"};
constexpr std::array<std::string_view, 40> kBeforeOpen = {"cast",
                                                          "format",
                                                          "lower",
                                                          "substr",
                                                          "upper",
                                                          "extract",
                                                          "position",
                                                          "substring",
                                                          "all",
                                                          "array_agg",
                                                          "any",
                                                          "some",
                                                          "array",
                                                          "generate_series",
                                                          "json_agg",
                                                          "json_array_elements",
                                                          "json_array_elements_text",
                                                          "json_build_object",
                                                          "json_each",
                                                          "json_each_text",
                                                          "json_object_keys",
                                                          "jsonb_agg",
                                                          "jsonb_array_elements",
                                                          "jsonb_array_elements_text",
                                                          "jsonb_build_object",
                                                          "jsonb_each",
                                                          "jsonb_each_text",
                                                          "jsonb_object_keys",
                                                          "lateral",
                                                          "left",
                                                          "operator",
                                                          "right",
                                                          "row_to_json",
                                                          "string_agg",
                                                          "to_json",
                                                          "to_jsonb",
                                                          "trim",
                                                          "unnest",
                                                          "pg_partition_ancestors",
                                                          "information_schema"};
constexpr std::array<std::string_view, 5> kBeforeWord = {"at", "distinct", "for", "limit",
                                                         "similar"};
constexpr std::array<std::string_view, 4> kBeforeString = {"date", "time", "timestamp",
                                                           "timestamptz"};
// Times, with which SQLite computes otherwise: in a statement that has a sum.
constexpr std::array<std::string_view, 6> kTimes = {
    "clock_timestamp", "current_date", "date", "date_trunc", "now", "to_timestamp"};
constexpr std::array<std::string_view, 1> kBeforeComma = {"default"};  // or a parenthesis
constexpr std::array<std::string_view, 8> kSecond = {"on",  "update", "share", "no",
                                                     "key", "all",    "to",    "time"};

// Which of those there are with a first letter, by their lengths: most words are told by that.
constexpr std::array<uint32_t, 32> LengthsByLetter() {
  std::array<uint32_t, 32> lengths{};
  const auto add = [&](const auto& words) {
    for (const std::string_view word : words) lengths[word[0] & 31] |= 1U << word.size();
  };
  add(kAlone);
  add(kBeforeOpen);
  add(kBeforeWord);
  add(kBeforeComma);
  add(kBeforeString);
  add(kTimes);
  return lengths;
}
constexpr std::array<uint32_t, 32> kLengths = LengthsByLetter();

struct Refused {
  std::string_view first;
  std::string_view second;  // empty: whatever follows
  std::string_view what;
  std::string_view hint;
};
constexpr char kOneSchema[] = "a database has one schema, public";
constexpr char kNoRoles[] = "whoever reaches the endpoint may do everything";
constexpr char kNoPrograms[] = "put the logic into the client";
constexpr char kNoCursors[] = "use the extended protocol's portals, with a limit of rows";
constexpr std::array kRefused = {
    Refused{"grant", "", "GRANT", kNoRoles},
    Refused{"revoke", "", "REVOKE", kNoRoles},
    Refused{"comment", "", "COMMENT", "comments of a CREATE TABLE are kept in sqlite_schema"},
    Refused{"do", "", "DO", kNoPrograms},
    Refused{"call", "", "CALL", kNoPrograms},
    Refused{"declare", "", "DECLARE", kNoCursors},
    Refused{"fetch", "", "FETCH", kNoCursors},
    Refused{"move", "", "MOVE", kNoCursors},
    Refused{"prepare", "", "PREPARE", "use the extended protocol's Parse"},
    Refused{"execute", "", "EXECUTE", "use the extended protocol's Bind and Execute"},
    Refused{"merge", "", "MERGE", "use INSERT ... ON CONFLICT"},
    Refused{"refresh", "", "REFRESH", "views are computed when they are read"},
    Refused{"notify", "", "NOTIFY", "there are no channels"},
    Refused{"create", "schema", "CREATE SCHEMA", kOneSchema},
    Refused{"create", "sequence", "CREATE SEQUENCE", "use an id SERIAL PRIMARY KEY"},
    Refused{"create", "function", "CREATE FUNCTION", kNoPrograms},
    Refused{"create", "procedure", "CREATE PROCEDURE", kNoPrograms},
    Refused{"create", "or", "CREATE OR REPLACE", "drop it first: DROP ... IF EXISTS"},
    Refused{"create", "type", "CREATE TYPE", "use text with a CHECK"},
    Refused{"create", "domain", "CREATE DOMAIN", "use a CHECK"},
    Refused{"create", "extension", "CREATE EXTENSION", "there are none"},
    Refused{"create", "database", "CREATE DATABASE", "a database is a volume: hexad volume create"},
    Refused{"create", "role", "CREATE ROLE", kNoRoles},
    Refused{"create", "user", "CREATE USER", kNoRoles},
    Refused{"create", "materialized", "CREATE MATERIALIZED VIEW", "use CREATE TABLE ... AS SELECT"},
    Refused{"drop", "schema", "DROP SCHEMA", kOneSchema},
    Refused{"drop", "sequence", "DROP SEQUENCE", "there are none"},
    Refused{"drop", "database", "DROP DATABASE", "a database is a volume: hexad volume drop"},
};

bool Among(std::span<const std::string_view> words, std::string_view word) {
  return std::ranges::any_of(words, [&](std::string_view one) { return SameWord(one, word); });
}

bool MayBeKnown(std::string_view word) {
  return word.size() < 32 && (kLengths[word[0] & 31] >> word.size() & 1) != 0;
}

bool IsPostgres(const Token& token) {
  switch (token.kind) {
    case TokenKind::kEscapes:
      return true;
    case TokenKind::kParameter:
      return token.text == "@" || token.text == "#";  // of @> and #>: a parameter has a name
    case TokenKind::kSign:
      return token.text == "::" || token.text.find('~') != std::string_view::npos;
    case TokenKind::kName:
      return SameWord(token.text, "\"public\"") || SameWord(token.text, "\"pg_catalog\"") ||
             SameWord(token.text, "\"information_schema\"");
    case TokenKind::kWord:
      return MayBeKnown(token.text) && Among(kAlone, token.text);
    default:
      return false;
  }
}

// data ? 'a': behind a parameter no value follows.
bool IsKey(const Token& token) {
  return token.kind == TokenKind::kString || token.kind == TokenKind::kParameter;
}

// Two tokens that are PostgreSQL's together.
bool IsPostgres(const Token& first, const Token& second) {
  if (first.Is("-")) return second.Is(">");  // ->
  if (first.Is("&")) return second.Is("&");
  if (first.text == "?") return IsKey(second);
  const bool place = second.kind == TokenKind::kNumber || second.kind == TokenKind::kParameter;
  if (first.Is("[")) return place;  // a subscript: SQLite would take it for an alias
  if (first.kind != TokenKind::kWord || !MayBeKnown(first.text)) return false;
  const bool opens = second.Is("(") || second.Is("[") || second.Is(".");
  if (opens) return Among(kBeforeOpen, first.text);
  if (second.Is(",") || second.Is(")")) return Among(kBeforeComma, first.text);
  if (second.kind == TokenKind::kString) return Among(kBeforeString, first.text);
  return second.kind == TokenKind::kWord && Among(kBeforeWord, first.text) &&
         Among(kSecond, second.text);
}

std::optional<Report> RefusalOf(const EditedStatement& statement) {
  // SQLite has triggers, but their bodies would compute and write without PostgreSQL's types.
  const bool temporary = statement.IsWord(1, "TEMP") || statement.IsWord(1, "TEMPORARY");
  if (statement.IsWord(0, "CREATE") && statement.IsWord(temporary ? 2 : 1, "TRIGGER")) {
    return NotSupported("CREATE TRIGGER", kNoPrograms);
  }
  for (const Refused& refused : kRefused) {
    if (!statement.IsWord(0, refused.first)) continue;
    if (refused.second.empty() || statement.IsWord(1, refused.second)) {
      return NotSupported(refused.what, refused.hint);
    }
  }
  return std::nullopt;
}

// Each costs memory, here and in SQLite's parser: a client may send 64 MB of parentheses.
constexpr size_t kMostTokens = 2'000'000;

bool HasTooMany(std::string_view sql) {
  if (sql.size() <= kMostTokens) return false;
  Tokens tokens(sql);
  size_t count = 0;
  for (auto token = tokens.Next(); token.has_value() && !token->Is(";"); token = tokens.Next()) {
    if (++count > kMostTokens) return true;
  }
  return false;
}

// One pass over every statement: is there anything to do? Allocates nothing.
bool HasWork(std::string_view sql) {
  Tokens tokens(sql);
  Token last;
  bool work = false;
  bool time = false;
  bool sum = false;
  for (size_t count = 0; const auto token = tokens.Next(); ++count) {
    if (token->Is(";")) break;
    if (count == kMostTokens) return true;
    if (last.text.empty()) {
      const auto begins = [&](const Refused& refused) {
        return SameWord(refused.first, token->text);
      };
      work = Among(kDdl, token->text) || std::ranges::any_of(kRefused, begins);
    }
    work = work || IsPostgres(*token) || IsPostgres(last, *token);
    sum = sum || token->Is("+") || token->Is("-");
    time = time || (token->kind == TokenKind::kWord && MayBeKnown(token->text) &&
                    Among(kTimes, token->text));
    last = *token;
  }
  return work || (time && sum);
}

}  // namespace

Report NotSupported(std::string_view what, std::string_view hint) {
  return {.sqlstate = kFeatureNotSupported,
          .message = absl::StrCat(std::string(what), " is not supported"),
          .detail = {},
          .hint = std::string(hint)};
}

Translation Translate(std::string_view sql) {
  Translation translation;
  if (!HasWork(sql)) return translation;
  if (HasTooMany(sql)) {
    translation.refusal = {.sqlstate = kTooLarge,
                           .message = "the statement is too long to be read",
                           .hint = "it has more than two million words, values and signs"};
    return translation;
  }
  EditedStatement statement(sql);
  translation.refusal = RefusalOf(statement);
  if (!translation.refusal) translation.refusal = TranslateDefinition(statement, translation);
  if (!translation.refusal) translation.refusal = TranslateLocks(statement, translation);
  if (!translation.refusal) translation.refusal = TranslateDefaults(statement);
  if (!translation.refusal) translation.refusal = TranslateExpressions(statement);
  if (translation.refusal) return translation;
  const bool changed = statement.changed() || !translation.before.empty();
  if (!changed && !translation.nothing_to_do) return translation;
  translation.length = statement.length();
  translation.text = statement.Text();
  return translation;
}

}  // namespace hexad::compute::sql
