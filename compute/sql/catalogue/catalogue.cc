#include "compute/sql/catalogue/catalogue.h"

#include <algorithm>
#include <span>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "compute/sql/catalogue/sql_connection.h"
#include "compute/sql/functions/added_functions.h"
#include "compute/sql/functions/virtual_table.h"
#include "quorum/base/check.h"

namespace hexad::compute::sql {
namespace {

bool IsText(const CatalogueTable& table, int column) {
  const std::vector<std::string> columns = absl::StrSplit(std::string(table.columns), ',');
  const std::string& declared = columns[static_cast<size_t>(column)];
  return declared.ends_with(" name") || declared.ends_with(" text") || declared.ends_with(" char1");
}

// The query, with its columns named c0, c1 ...
std::string QueryOf(const CatalogueTable& table, const std::string& asked) {
  const auto columns = std::ranges::count(table.columns, ',') + 1;
  std::string names;
  std::string nulls;
  for (int i = 0; i < columns; ++i) {
    absl::StrAppend(&names, i == 0 ? "c" : ", c", i);
    absl::StrAppend(&nulls, i == 0 ? "null" : ", null");
  }
  const std::string query(table.query);
  return absl::StrCat("with t(", names, ") as (",
                      query.empty() ? absl::StrCat("select ", nulls, " where 0") : query,
                      ") select ", asked);
}

// One of CatalogueTables, as SQLite sees it. The query runs on the same connection, so it sees the
// same snapshot; what the statement compares with = is asked of it, which keeps joins short.
struct Table : sqlite3_vtab {
  Table(sqlite3* db, const CatalogueTable& is) : sqlite3_vtab{}, db(db), is(is) {}
  static int Connect(sqlite3* db, void* data, Table** made) {
    const auto& table = *static_cast<const CatalogueTable*>(data);
    const std::string declared = absl::StrCat("create table x(", std::string(table.columns), ")");
    const int result = sqlite3_declare_vtab(db, declared.c_str());
    if (result == SQLITE_OK) *made = new Table(db, table);
    return result;
  }
  int BestIndex(sqlite3_index_info* info) const;

  sqlite3* const db;
  const CatalogueTable& is;
};

// "c0, null from t where c3 = ?": the columns that are read (the others may be costly), and those
// that are compared, in the order of their values. idxNum has a bit for each value that is a
// number.
int Table::BestIndex(sqlite3_index_info* info) const {
  std::string asked;
  const auto columns = std::ranges::count(is.columns, ',') + 1;
  for (int i = 0; i < columns; ++i) {
    const bool read = (info->colUsed >> std::min(i, 63) & 1) != 0;
    absl::StrAppend(&asked, i == 0 ? "" : ", ", read ? absl::StrCat("c", i) : "null");
  }
  asked += " from t";
  int values = 0;
  for (int i = 0; i < info->nConstraint; ++i) {
    const auto& constraint = info->aConstraint[i];
    const bool equals = constraint.op == SQLITE_INDEX_CONSTRAINT_EQ && constraint.iColumn >= 0;
    if (!equals || constraint.usable == 0) continue;
    absl::StrAppend(&asked, values == 0 ? " where " : " and ", "c", constraint.iColumn, " = ?");
    if (values < 31 && !IsText(is, constraint.iColumn)) info->idxNum |= 1 << values;
    info->aConstraintUsage[i].argvIndex = ++values;
  }
  info->estimatedRows = values > 0 ? 10 : 1000;
  info->estimatedCost = values > 0 ? 1000 : 10'000;
  info->idxStr = sqlite3_mprintf("%s", asked.c_str());
  info->needToFreeIdxStr = 1;
  return info->idxStr == nullptr ? SQLITE_NOMEM : SQLITE_OK;
}

struct Cursor : sqlite3_vtab_cursor {
  Cursor() : sqlite3_vtab_cursor{} {}
  int Filter(int numbers, const char* plan, std::span<sqlite3_value*> values);
  int Next() {
    const int result = sqlite3_step(query.get());
    ++row;
    end = result != SQLITE_ROW;
    return end ? sqlite3_reset(query.get()) : SQLITE_OK;
  }
  int Give(sqlite3_context* context, int column) const {
    sqlite3_result_value(context, sqlite3_column_value(query.get(), column));
    return SQLITE_OK;
  }

  StatementPtr query;
  std::string asked;  // what the query was prepared for
  sqlite3_int64 row = 0;
  bool end = true;
};

int Cursor::Filter(int numbers, const char* plan, std::span<sqlite3_value*> values) {
  Table& table = *static_cast<Table*>(pVtab);
  if (query == nullptr || asked != plan) {
    const std::string sql = QueryOf(table.is, plan);
    sqlite3_stmt* statement = nullptr;
    const int result = sqlite3_prepare_v2(table.db, sql.c_str(), -1, &statement, nullptr);
    if (result != SQLITE_OK) {
      sqlite3_free(table.zErrMsg);
      table.zErrMsg = sqlite3_mprintf("%s: %s", table.is.name.data(), sqlite3_errmsg(table.db));
      return result;
    }
    query.reset(statement);
    asked = plan;
  }
  sqlite3_reset(query.get());
  for (size_t i = 0; i < values.size(); ++i) {
    // "where c.oid = '16385'": a number in quotes is a number.
    if (i < 31 && (numbers >> i & 1) != 0) sqlite3_value_numeric_type(values[i]);
    sqlite3_bind_value(query.get(), static_cast<int>(i) + 1, values[i]);
  }
  row = 0;
  return Next();
}

}  // namespace

void AddCatalogue(sqlite3* db, const SessionFacts& facts) {
  AddCatalogueFunctions(db, facts);
  AddTextFunctions(db);
  AddPatterns(db);
  AddTimeMaking(db);
  AddNumbers(db);
  AddNumerics(db);
  AddSleep(db, facts);
  AddTimeFunctions(db);
  AddTimeParts(db);
  AddCasts(db);
  AddOperators(db);
  AddContainment(db);
  AddJsonMaking(db);
  AddArrays(db);
  AddSortedAggregates(db);
  AddSetFunctions(db);
  const sqlite3_module* const module = VirtualTable<Table, Cursor>::Module();
  for (const CatalogueTable& table : CatalogueTables()) {
    const int added = sqlite3_create_module_v2(db, table.name.data(), module,
                                               const_cast<CatalogueTable*>(&table), nullptr);
    INVARIANT(added == SQLITE_OK);
  }
}

}  // namespace hexad::compute::sql
