// What DROP and TRUNCATE ask first: SQLite would delete the rows of who refers to the table. And
// what CREATE TABLE asks of the tables that it refers to, and ADD PRIMARY KEY of its columns.
#include <algorithm>
#include <array>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "compute/sql/catalogue/sql_connection.h"
#include "compute/sql/functions/added_functions.h"
#include "compute/sql/language/edited_statement.h"
#include "compute/sql/language/schema_text.h"
#include "compute/sql/language/table_constraints.h"
#include "compute/sql/values/function_values.h"
#include "compute/sql/values/hints.h"

namespace hexad::compute::sql {
namespace {

using Names = std::vector<std::string>;  // in small letters

struct Reference {
  std::string from;  // as it is written
  std::string to;
  bool is_view;
};

Names NamesOf(int count, sqlite3_value** values) {
  Names names;
  for (int i = 0; i < count; ++i) {
    names.push_back(absl::AsciiStrToLower(std::string(TextOf(values[i]))));
  }
  return names;
}

bool Has(const Names& names, const std::string& name) {
  return std::ranges::count(names, absl::AsciiStrToLower(name)) > 0;
}

// Runs a statement and hands its rows to `take`. An SQLite result code.
template <class Take>
int ForEach(sqlite3* db, const std::string& sql, const Take& take) {
  sqlite3_stmt* made = nullptr;
  const int prepared = sqlite3_prepare_v2(db, sql.c_str(), -1, &made, nullptr);
  const StatementPtr statement(made);
  if (prepared != SQLITE_OK) return prepared;
  int result = SQLITE_ROW;
  while ((result = sqlite3_step(made)) == SQLITE_ROW) take(made);
  return result == SQLITE_DONE ? SQLITE_OK : result;
}

std::string TextAt(sqlite3_stmt* row, int column) {
  return std::string(TextOf(sqlite3_column_value(row, column)));
}

// Foreign keys, and the views that select from a table. Of tables that there are.
int FindReferences(sqlite3* db, std::vector<Reference>& references) {
  const char* const kKeys =
      "select s.name, p.name from sqlite_schema s, pragma_foreign_key_list(s.name) f,"
      " sqlite_schema p where s.type = 'table' and p.type = 'table' and"
      " p.name = f.\"table\" collate nocase";
  const int found = ForEach(db, kKeys, [&](sqlite3_stmt* row) {
    references.push_back({TextAt(row, 0), TextAt(row, 1), false});
  });
  if (found != SQLITE_OK) return found;
  return ForEach(db, "select name, sql from sqlite_schema where type = 'view'",
                 [&](sqlite3_stmt* row) {
                   for (const std::string& table : TablesOf(TextAt(row, 1))) {
                     references.push_back({TextAt(row, 0), table, true});
                   }
                 });
}

// Who refers to one of these tables, without being one of them.
const Reference* FindFromOutside(const std::vector<Reference>& references, const Names& tables,
                                 bool views) {
  const auto found = std::ranges::find_if(references, [&](const Reference& reference) {
    return Has(tables, reference.to) && !Has(tables, reference.from) &&
           (views || !reference.is_view);
  });
  return found == references.end() ? nullptr : &*found;
}

// Those that refer to others come first, so that no row is left that refers to nothing.
Names InOrder(Names tables, const std::vector<Reference>& references) {
  Names ordered;
  while (!tables.empty()) {
    const auto free = std::ranges::find_if(tables, [&](const std::string& table) {
      return std::ranges::none_of(references, [&](const Reference& reference) {
        const std::string from = absl::AsciiStrToLower(reference.from);
        return absl::AsciiStrToLower(reference.to) == table && from != table && Has(tables, from);
      });
    });
    const auto next = free == tables.end() ? tables.begin() : free;  // they refer to each other
    ordered.push_back(*next);
    tables.erase(next);
  }
  return ordered;
}

// True: the error is given.
bool Failed(sqlite3_context* context, int result) {
  if (result == SQLITE_OK) return false;
  GiveError(context, sqlite3_errmsg(sqlite3_context_db_handle(context)));
  return true;
}

// In an order in which no foreign key is in the way; those that refer to each other are looked at
// when all of them are empty.
void Empty(sqlite3_context* context, const Names& tables,
           const std::vector<Reference>& references) {
  sqlite3* const db = sqlite3_context_db_handle(context);
  const auto nothing = [](sqlite3_stmt*) {};
  int deferred = 0;
  const int asked = ForEach(db, "pragma defer_foreign_keys",
                            [&](sqlite3_stmt* row) { deferred = sqlite3_column_int(row, 0); });
  if (Failed(context, asked)) return;
  if (Failed(context, ForEach(db, "pragma defer_foreign_keys = on", nothing))) return;
  for (const std::string& table : InOrder(tables, references)) {
    const std::string sql = absl::StrCat("delete from ", QuotedName(table));
    if (Failed(context, ForEach(db, sql, nothing))) return;
  }
  if (deferred == 0) Failed(context, ForEach(db, "pragma defer_foreign_keys = off", nothing));
}

// pg_before_truncate(cascade, 'a', 'b'): empties them if they are several.
void BeforeTruncate(sqlite3_context* context, int count, sqlite3_value** values) {
  const Names tables = NamesOf(count - 1, values + 1);
  std::vector<Reference> references;
  if (Failed(context, FindReferences(sqlite3_context_db_handle(context), references))) return;
  if (const Reference* const other = FindFromOutside(references, tables, /*views=*/false)) {
    return GiveError(
        context, WithHint("cannot truncate a table referenced in a foreign key constraint",
                          absl::StrCat("table \"", other->from, "\" references \"", other->to,
                                       "\": name both, TRUNCATE ", other->to, ", ", other->from)));
  }
  if (tables.size() > 1) Empty(context, tables, references);
}

// pg_before_drop(cascade, 'a', 'b'): the same, and DROP TABLE deletes no row of another table.
void BeforeDrop(sqlite3_context* context, int count, sqlite3_value** values) {
  const Names tables = NamesOf(count - 1, values + 1);
  std::vector<Reference> references;
  if (Failed(context, FindReferences(sqlite3_context_db_handle(context), references))) return;
  const Reference* const other = FindFromOutside(references, tables, /*views=*/true);
  if (other != nullptr) {
    const bool cascade = sqlite3_value_int(values[0]) != 0;
    const std::string how =
        other->is_view
            ? absl::StrCat("view ", other->from, " selects from it: DROP VIEW ", other->from,
                           " first")
            : absl::StrCat("table ", other->from, " references it: name both, DROP TABLE ",
                           other->from, ", ", other->to);
    const std::string what =
        cascade
            ? absl::StrCat("DROP ... CASCADE of ", other->to,
                           ", on which other objects depend, is not supported")
            : absl::StrCat("cannot drop table ", other->to, " because other objects depend on it");
    return GiveError(context, WithHint(what, how));
  }
  if (tables.size() > 1) {
    std::vector<std::string> there;
    const int found =
        ForEach(sqlite3_context_db_handle(context),
                "select name from sqlite_schema where type = 'table'", [&](sqlite3_stmt* row) {
                  const std::string name = absl::AsciiStrToLower(TextAt(row, 0));
                  if (Has(tables, name)) there.push_back(name);
                });
    if (!Failed(context, found)) Empty(context, there, references);
  }
}

// pg_refers_to('new', 'a', 'b'): SQLite would look for them with the first row.
void RefersTo(sqlite3_context* context, int count, sqlite3_value** values) {
  sqlite3* const db = sqlite3_context_db_handle(context);
  const Names names = NamesOf(count, values);
  for (int i = 1; i < count; ++i) {
    const std::string name(TextOf(values[i]));
    const bool there =
        sqlite3_table_column_metadata(db, nullptr, name.c_str(), nullptr, nullptr, nullptr, nullptr,
                                      nullptr, nullptr) == SQLITE_OK;
    if (there || names[static_cast<size_t>(i)] == names[0]) continue;
    return GiveError(context, absl::StrCat("no such table: ", name));
  }
}

// SQLite has no statement for this, but documents the edit of its schema (ALTER TABLE, section 7).
// `schema`: main or temp. An SQLite result code; SQLITE_NOTFOUND: the table is in the other one.
int SetNotNull(sqlite3* db, const char* schema, const std::string& table, const Names& columns) {
  const auto nothing = [](sqlite3_stmt*) {};
  const std::string where =
      absl::StrCat(" where type = 'table' and name = ", QuotedText(table), " collate nocase");
  std::string sql;
  int result = ForEach(db, absl::StrCat("select sql from ", schema, ".sqlite_master", where),
                       [&](sqlite3_stmt* row) { sql = WithNotNull(TextAt(row, 0), columns); });
  if (result != SQLITE_OK) return result;
  if (sql.empty()) return SQLITE_NOTFOUND;
  const std::string pragma = absl::StrCat("pragma ", schema, ".schema_version");
  int64_t version = 0;
  result = ForEach(db, pragma, [&](sqlite3_stmt* row) { version = sqlite3_column_int64(row, 0); });
  if (result != SQLITE_OK) return result;
  sqlite3_db_config(db, SQLITE_DBCONFIG_WRITABLE_SCHEMA, 1, nullptr);
  result = ForEach(
      db, absl::StrCat("update ", schema, ".sqlite_master set sql = ", QuotedText(sql), where),
      nothing);
  sqlite3_db_config(db, SQLITE_DBCONFIG_WRITABLE_SCHEMA, 0, nullptr);
  // Every connection, this one too, reads the schema again.
  return result != SQLITE_OK ? result
                             : ForEach(db, absl::StrCat(pragma, " = ", version + 1), nothing);
}

// pg_before_key('t', 'a', 'b'): the columns become NOT NULL, which a unique index does not imply.
void BeforeKey(sqlite3_context* context, int count, sqlite3_value** values) {
  if (count < 2) return GiveError(context, "wrong number of arguments to pg_before_key");
  sqlite3* const db = sqlite3_context_db_handle(context);
  const std::string table(TextOf(values[0]));
  const Names key = NamesOf(count - 1, values + 1);
  Names nullable;
  bool found = false;
  const std::string columns = absl::StrCat("pragma table_xinfo(", QuotedName(table), ")");
  const int listed = ForEach(db, columns, [&](sqlite3_stmt* row) {
    found = found || sqlite3_column_int(row, 5) != 0;
    const std::string name = TextAt(row, 1);
    if (Has(key, name) && sqlite3_column_int(row, 3) == 0) nullable.push_back(name);
  });
  if (Failed(context, listed)) return;
  const std::string added = absl::StrCat(
      "select 1 from (select * from sqlite_schema union all select * from sqlite_temp_schema)"
      " where name in (select name from pragma_index_list(",
      QuotedText(table), ")) and instr(sql, ", QuotedText(kAddedPrimaryKey), ")");
  if (Failed(context, ForEach(db, added, [&](sqlite3_stmt*) { found = true; }))) return;
  if (found) {
    return GiveError(
        context, absl::StrCat("multiple primary keys for table \"", table, "\" are not allowed"));
  }
  for (const std::string& column : nullable) {
    const std::string nulls = absl::StrCat("select 1 from ", QuotedName(table), " where ",
                                           QuotedName(column), " is null limit 1");
    if (Failed(context, ForEach(db, nulls, [&](sqlite3_stmt*) { found = true; }))) return;
    if (!found) continue;
    return GiveError(context, absl::StrCat("null value in column \"", column, "\" of relation \"",
                                           table, "\" violates not-null constraint"));
  }
  if (nullable.empty()) return;
  const int result = SetNotNull(db, "temp", table, nullable);
  Failed(context, result == SQLITE_NOTFOUND ? SetNotNull(db, "main", table, nullable) : result);
}

constexpr std::array kFunctions = {
    SqlFunction{"pg_before_key", -1, BeforeKey, 0},
    SqlFunction{"pg_before_truncate", -1, BeforeTruncate, 0},
    SqlFunction{"pg_before_drop", -1, BeforeDrop, 0},
    SqlFunction{"pg_refers_to", -1, RefersTo, 0},
};

}  // namespace

void AddDependents(sqlite3* db) { AddAll(db, kFunctions, nullptr); }

}  // namespace hexad::compute::sql
