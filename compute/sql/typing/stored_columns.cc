#include "compute/sql/typing/stored_columns.h"

#include <algorithm>
#include <array>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "compute/sql/language/statement_words.h"
#include "compute/sql/language/tokens.h"
#include "compute/sql/values/function_values.h"
#include "compute/sql/values/types.h"

namespace hexad::compute::sql {
namespace {

// A column, as PRAGMA table_xinfo has it.
struct Declared {
  std::string name;
  std::string type;
  std::optional<std::string> otherwise;
  bool is_key = false;
  bool hidden = false;
};

struct IdMark {
  std::string_view literal;
  Ids ids;
  uint32_t type;
};
constexpr std::array kIdMarks = {IdMark{"'int2'", Ids::kCounted, kInt2},
                                 IdMark{"'int4'", Ids::kCounted, kInt4},
                                 IdMark{"'always int2'", Ids::kOnlyCounted, kInt2},
                                 IdMark{"'always int4'", Ids::kOnlyCounted, kInt4},
                                 IdMark{"'always'", Ids::kOnlyCounted, kInt8}};

IdMark IdMarkOf(std::string_view literal) {
  const auto* found = std::ranges::find(kIdMarks, literal, &IdMark::literal);
  return found == kIdMarks.end() ? IdMark{"", Ids::kCounted, kInt8} : *found;
}

std::string TextAt(sqlite3_stmt* row, int column) {
  return std::string(TextOf(sqlite3_column_value(row, column)));
}

std::vector<Declared> Asked(sqlite3_stmt* row) {
  std::vector<Declared> columns;
  while (sqlite3_step(row) == SQLITE_ROW) {
    Declared& column = columns.emplace_back();
    column.name = TextAt(row, 1);
    column.type = TextAt(row, 2);
    if (sqlite3_column_type(row, 4) != SQLITE_NULL) column.otherwise = TextAt(row, 4);
    column.is_key = sqlite3_column_int(row, 5) != 0;
    column.hidden = sqlite3_column_int(row, 6) != 0;
  }
  return columns;
}

// The pragma's program has its answer in it, in registers 1 to 7 of each row. EXPLAIN shows it
// without running it, and so without a snapshot.
std::vector<Declared> Explained(sqlite3_stmt* instruction) {
  std::vector<Declared> columns;
  Declared column;
  while (sqlite3_step(instruction) == SQLITE_ROW) {
    const std::string opcode = TextAt(instruction, 1);
    const int to = sqlite3_column_int(instruction, 3);
    const bool set = opcode == "Integer" && sqlite3_column_int(instruction, 2) != 0;
    if (to == 6 && opcode == "Integer") column.is_key = set;
    if (to == 7 && opcode == "Integer") column.hidden = set;
    if (to == 2 && opcode == "String8") column.name = TextAt(instruction, 5);
    if (to == 3 && opcode == "String8") column.type = TextAt(instruction, 5);
    if (to == 5 && opcode == "String8") column.otherwise = TextAt(instruction, 5);
    if (opcode == "ResultRow") columns.push_back(std::exchange(column, {}));
  }
  return columns;
}

// What SQLite itself never gives twice is left to it.
bool IsAutoincrement(sqlite3* db, const std::string& table, const std::string& column) {
  int autoincrement = 0;
  sqlite3_table_column_metadata(db, nullptr, table.c_str(), column.c_str(), nullptr, nullptr,
                                nullptr, nullptr, &autoincrement);
  return autoincrement != 0;
}

bool HasRowid(sqlite3* db, const std::string& table) {
  return sqlite3_table_column_metadata(db, nullptr, table.c_str(), "rowid", nullptr, nullptr,
                                       nullptr, nullptr, nullptr) == SQLITE_OK;
}

// The key that is the rowid: its type is always INTEGER, so its default says how large it may be.
void FindIds(sqlite3* db, const std::string& table, StoredColumn& key) {
  if (!HasRowid(db, table)) return;
  const std::string otherwise = absl::AsciiStrToLower(key.otherwise.value_or(""));
  key.otherwise.reset();
  if (otherwise == "null") return;
  const IdMark mark = IdMarkOf(otherwise);
  key.kept.type = mark.type;
  if (IsAutoincrement(db, table, key.name)) {
    key.is_key = false;
  } else {
    key.ids = mark.ids;
  }
}

}  // namespace

std::string DefaultOfIds(Ids ids, uint32_t type) {
  for (const IdMark& mark : kIdMarks) {
    if (mark.ids == ids && mark.type == type) return " DEFAULT " + std::string(mark.literal);
  }
  return "";
}

bool IsDefaultOfIds(std::string_view literal) { return !IdMarkOf(literal).literal.empty(); }

std::vector<StoredColumn> StoredColumnsOf(SqlConnection& connection, const std::string& table) {
  const bool has_snapshot =
      !connection.in_transaction() || connection.file().lock() != FileLock::kNone;
  const std::string ask =
      absl::StrCat(has_snapshot ? "" : "explain ", "pragma table_xinfo(", QuotedName(table), ")");
  const auto prepared = connection.Prepare(ask, /*lasting=*/false);
  std::vector<StoredColumn> columns;
  if (prepared.statement == nullptr) return columns;
  sqlite3_stmt* const row = prepared.statement.get();
  size_t keys = 0;
  size_t rowid = 0;  // the column after it; 0: none
  for (Declared& declared : has_snapshot ? Asked(row) : Explained(row)) {
    if (declared.hidden) continue;
    columns.push_back({std::move(declared.name), KeptTypeOf(declared.type), declared.is_key,
                       Ids::kNone, std::move(declared.otherwise)});
    keys += declared.is_key ? 1 : 0;
    if (declared.is_key && SameWord(declared.type, "integer")) rowid = columns.size();
  }
  if (keys == 1 && rowid != 0) FindIds(sqlite3_db_handle(row), table, columns[rowid - 1]);
  return columns;
}

}  // namespace hexad::compute::sql
