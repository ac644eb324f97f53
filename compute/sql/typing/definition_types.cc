#include "compute/sql/typing/definition_types.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "compute/sql/language/dialect_passes.h"
#include "compute/sql/language/result_name.h"
#include "compute/sql/language/select_clauses.h"
#include "compute/sql/language/statement_words.h"
#include "compute/sql/language/table_constraints.h"
#include "compute/sql/language/time_calls.h"
#include "compute/sql/typing/stored_values.h"
#include "compute/sql/values/binary_values.h"
#include "compute/sql/values/pg_types.h"
#include "compute/sql/values/types.h"

namespace hexad::compute::sql {
namespace {

std::string TextOfTokens(const EditedStatement& statement, TokenRange range) {
  if (range.begin >= range.end) return "";  // SQLite has read quotes or comments otherwise
  const std::string_view last = statement[range.end - 1].text;
  return {statement[range.begin].text.data(), last.data() + last.size()};
}

// The first token from `at` on that is this word or sign; the statement's size if none is.
size_t FindToken(const EditedStatement& statement, size_t at, std::string_view text) {
  while (at < statement.size() && !statement.IsWord(at, text) && !statement[at].Is(text)) ++at;
  return at;
}

// Whether a column of type `to` holds every value of type `from` as it is.
bool HoldsAllOf(const KeptType& to, const KeptType& from) {
  if (to.IsAnything() || from.IsAnything()) return true;
  if (to.first.has_value()) {
    return to.type == from.type && to.second == from.second && from.first.has_value() &&
           *from.first <= *to.first;
  }
  const bool integer = from.type == kInt2 || from.type == kInt4;
  const bool wider = integer && (to.type == kInt4 || to.type == kInt8 || to.type == kNumeric);
  return to.type == from.type || to.type == kText || to.type == kVarchar || wider;
}

class TypedDefinition {
 public:
  TypedDefinition(SqlConnection& connection, std::string_view sql)
      : connection_(connection), statement_(sql) {}

  Fitted Fit() {
    const size_t kind = Is(1, "TEMP") || Is(1, "TEMPORARY") || Is(1, "UNIQUE") ? 2 : 1;
    if (Is(kind, "INDEX")) CreateIndex();
    if (Is(kind, "TABLE")) Is(0, "CREATE") ? CreateTable() : AddColumn();
    if (refusal_.has_value()) return {.refusal = std::move(refusal_)};
    return statement_.changed() ? Fitted{.text = statement_.Text()} : Fitted{};
  }

 private:
  using Action = TableConstraint::Action;

  bool Is(size_t i, std::string_view word) const { return statement_.IsWord(i, word); }
  std::string Name(size_t i) const { return absl::AsciiStrToLower(Unquoted(statement_[i].text)); }
  TokenRange Inside(size_t open) const { return {open + 1, statement_.Matching(open)}; }

  void CreateTable() {
    const size_t open = FindToken(statement_, 0, "(");
    columns_.table = Name(open - 1);
    TableItems(Inside(open));
  }

  void AddColumn() {
    const size_t add = statement_[3].Is(".") ? 5 : 3;
    if (!Is(add, "ADD")) return;
    connection_.LoadCatalogue();  // SQLite may evaluate the table's checks while it runs
    columns_.table = Name(add - 1);
    TableItems({add + (Is(add + 1, "COLUMN") ? 2 : 1), statement_.size()});
  }

  void CreateIndex() {
    const size_t open = FindToken(statement_, 0, "(");
    columns_.table = Name(open - 1);
    ListParts keys(statement_, Inside(open));
    for (TokenRange key = keys.Next(); !key.empty(); key = keys.Next()) {
      if (Is(key.end - 1, "ASC") || Is(key.end - 1, "DESC")) --key.end;
      if (key.end > key.begin + 1) Value(key, {});
    }
    const size_t where = statement_.Matching(open) + 1;
    if (Is(where, "WHERE")) Condition({where + 1, statement_.size()});
  }

  // Columns and constraints. A check may name a column that follows it.
  void TableItems(TokenRange list) {
    std::vector<TokenRange> items;
    ListParts parts(statement_, list);
    for (TokenRange item = parts.Next(); !item.empty(); item = parts.Next()) {
      items.push_back(item);
      const WrittenType type = TypeAt(statement_, item.begin + 1);
      const bool typed = FindPgType(type.name) != nullptr && !Is(item.begin, "CONSTRAINT");
      columns_.declared.try_emplace(
          Name(item.begin), typed ? TextOfTokens(statement_, {item.begin + 1, type.end}) : "");
    }
    for (const TokenRange& item : items) {
      for (size_t i = item.begin; i < item.end; i = std::max(i, statement_.Matching(i)) + 1) {
        if (!statement_[i + 1].Is("(")) continue;
        if (Is(i, "CHECK")) Condition(Inside(i + 1));
        if (Is(i, "DEFAULT") && Divides(Inside(i + 1))) Value(Inside(i + 1), {});
        if (Is(i, "AS")) Value(Inside(i + 1), TypeOf(columns_.table, Name(item.begin)));
      }
    }
    const TableDefinition table =
        DefinitionOf(absl::StrCat("t(", TextOfTokens(statement_, list), ")"));
    for (const TableConstraint& key : table.constraints) {
      if (key.kind == TableConstraint::Kind::kForeignKey) CheckActions(table, key);
      if (!key.matches_full || key.columns.size() == 1) continue;
      refusal_ = NotSupported("MATCH FULL on several columns",  // SQLite ignores it
                              "add a CHECK that all or none of them are null");
    }
  }

  // Each INSERT converts a default, but would take a division by zero for null.
  bool Divides(TokenRange range) const {
    for (size_t i = range.begin; i < range.end; ++i) {
      if (statement_[i].Is("/") || statement_[i].Is("%")) return true;
    }
    return false;
  }

  void Condition(TokenRange range) {
    const std::string from = absl::StrCat("SELECT 1 FROM ", QuotedName(columns_.table));
    Rewrite(range, from + " WHERE (", ")", {});
  }

  // `column`: what stores it, if anything does.
  void Value(TokenRange range, const KeptType& column) {
    const std::string from = absl::StrCat(") FROM ", QuotedName(columns_.table));
    const std::string query = absl::StrCat("SELECT (", TextOfTokens(statement_, range), from);
    const EditedStatement tokens(query);
    const uint32_t type = StatementTypes(connection_, tokens, &columns_).OfResult({""}, 0);
    Rewrite(range, "SELECT (", from, KeptCalls(column, /*halves_to_even=*/type == kFloat8));
  }

  // As it reads between `head` and `tail`, which no edit touches.
  void Rewrite(TokenRange range, const std::string& head, const std::string& tail,
               const CallsAround& calls) {
    if (refusal_.has_value()) return;
    const std::string query = absl::StrCat(head, TextOfTokens(statement_, range), tail);
    Fitted fitted = FitQuery(connection_, query, columns_);
    refusal_ = std::move(fitted.refusal);
    const std::string text = fitted.text.value_or(query);
    if (text == query && calls.before.empty()) return;
    statement_.DropFrom(range.begin, range.end);
    statement_.Replace(
        range.begin, absl::StrCat(calls.before,
                                  text.substr(head.size(), text.size() - head.size() - tail.size()),
                                  calls.after));
  }

  KeptType TypeOf(const std::string& table, const std::string& column) const {
    return KeptTypeOf(columns_.DeclaredType(connection_, table, column).value_or(""));
  }

  static std::vector<std::string> PrimaryKeyIn(const TableDefinition& table) {
    const auto key = std::ranges::find(table.constraints, TableConstraint::Kind::kPrimaryKey,
                                       &TableConstraint::kind);
    return key == table.constraints.end() ? std::vector<std::string>() : key->columns;
  }

  std::vector<std::string> ParentColumns(const TableDefinition& table,
                                         const TableConstraint& key) const {
    if (!key.parent_columns.empty()) return key.parent_columns;
    if (SameWord(key.parent, columns_.table) && Is(0, "CREATE")) return PrimaryKeyIn(table);
    std::vector<std::string> names;
    for (const StoredColumn& column : StoredColumnsOf(connection_, key.parent)) {
      if (column.is_key) names.push_back(column.name);
    }
    return names;
  }

  // SQLite writes an action's values itself: it converts none, and allows nulls in a primary key.
  void CheckActions(const TableDefinition& table, const TableConstraint& key) {
    const auto does = [&](Action one) { return key.on_delete == one || key.on_update == one; };
    const std::vector<std::string> primary = PrimaryKeyIn(table);
    if ((does(Action::kSetNull) || does(Action::kSetDefault)) &&
        std::ranges::find_first_of(primary, key.columns, SameWord) != primary.end()) {
      refusal_ = NotSupported("SET NULL or SET DEFAULT on a column of the primary key",
                              "use CASCADE or RESTRICT");
    }
    if (key.on_update != Action::kCascade && !does(Action::kSetDefault)) return;
    const std::vector<std::string> parents = ParentColumns(table, key);
    for (size_t i = 0; i < std::min(parents.size(), key.columns.size()); ++i) {
      if (HoldsAllOf(TypeOf(columns_.table, key.columns[i]), TypeOf(key.parent, parents[i]))) {
        continue;
      }
      refusal_ = NotSupported(
          "ON UPDATE CASCADE or SET DEFAULT on a column narrower than the one it references",
          absl::StrCat("give ", key.columns[i], " the type of ", key.parent, ".", parents[i]));
    }
  }

  SqlConnection& connection_;
  EditedStatement statement_;
  NewColumns columns_;
  std::optional<Report> refusal_;
};

// Of a table that stores a query's result. `declared` may be null, `inferred` unspecified.
std::string ColumnTypeFor(const char* declared, uint32_t inferred) {
  const bool keeps =
      declared != nullptr && (inferred == kUnspecified || inferred == TypeInExpressions(declared));
  std::string type = keeps ? declared : "";
  if (!keeps && IsArray(inferred)) type = FormatType(ElementOf(inferred), -1) + "[]";
  if (!keeps && FindPgType(inferred) != nullptr) type = FormatType(inferred, -1);
  if (TypeInExpressions(type) == kInterval) type += kByLength;
  return type;
}

}  // namespace

Fitted FitDefinition(SqlConnection& connection, std::string_view sql) {
  return TypedDefinition(connection, sql).Fit();
}

Fitted FitTableFromQuery(SqlConnection& connection, const std::string& sql) {
  const EditedStatement statement(sql);
  const size_t as = FindToken(statement, 0, "AS");
  const size_t begin = statement[as - 2].Is(".") ? as - 3 : as - 1;
  const bool if_missing = statement.IsWord(begin - 1, "EXISTS");
  const std::string table = TextOfTokens(statement, {begin, as});
  if (connection.Understands(absl::StrCat("select * from ", std::string(statement[as - 1].text)))) {
    if (if_missing) return {.text = sql};
    return {.refusal = NotSupported("CREATE TABLE AS with the name of a table in another schema",
                                    "choose another name")};
  }
  const std::string query = TextOfTokens(statement, {as + 1, statement.size()});
  const auto prepared = connection.Prepare(query, /*lasting=*/false);
  sqlite3_stmt* const select = prepared.statement.get();
  if (select == nullptr) return {.refusal = connection.LastReport(prepared.result)};
  if (sqlite3_bind_parameter_count(select) > 0) {
    return {.refusal = NotSupported("CREATE TABLE AS with parameters",
                                    "create the table, then use INSERT ... SELECT")};
  }
  const EditedStatement tokens(query);
  const StatementTypes types(connection, tokens);
  const std::vector<std::string> names = ResultNamesOf(select);
  std::vector<std::string> columns;
  columns.reserve(names.size());
  for (size_t i = 0; i < names.size(); ++i) {
    const char* const declared = sqlite3_column_decltype(select, static_cast<int>(i));
    columns.push_back(absl::StrCat(QuotedName(ResultName(names[i])), " ",
                                   ColumnTypeFor(declared, types.OfResult(names, i))));
  }
  const std::string create = TextOfTokens(statement, {0, if_missing ? begin - 3 : begin});
  const std::string definition = absl::StrCat(table, "(", absl::StrJoin(columns, ", "), ")");
  // The INSERT cannot be prepared before the table exists, so the statement itself does nothing.
  return {.text = absl::StrCat(create, " IF NOT EXISTS ", definition),
          .before = {absl::StrCat(create, " ", definition),
                     absl::StrCat("INSERT INTO ", table, " ", query)}};
}

}  // namespace hexad::compute::sql
