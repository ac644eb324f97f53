#include "compute/sql/session/declared_columns.h"

#include <algorithm>

#include "compute/sql/functions/kept_values.h"
#include "compute/sql/language/result_name.h"
#include "compute/sql/values/pg_types.h"

namespace hexad::compute::sql {
namespace {

size_t RoomOf(const char* declared) {
  const PgType* const type = FindPgType(declared);
  if (type == nullptr || type->name != "bpchar") return 0;
  constexpr int kHeader = 4;
  return static_cast<size_t>(std::max(PgTypeOfDeclared(declared).modifier - kHeader, 1));
}

DeclaredColumn ReadDeclaration(const char* name, const char* declared) {
  DeclaredColumn column{name, std::nullopt, ResultName(name), TypeOfDeclared(declared)};
  if (declared == nullptr) return column;
  column.declared = declared;
  column.room = RoomOf(declared);
  if (column.type == kNumeric) column.scale = KeptTypeOf(declared).Scale();
  return column;
}

bool IsDeclaredAs(const DeclaredColumn& column, const char* name, const char* declared) {
  if (column.name != name) return false;
  return declared == nullptr ? !column.declared.has_value() : column.declared == declared;
}

}  // namespace

const std::vector<DeclaredColumn>& DeclaredColumns::Of(sqlite3_stmt* statement) {
  const auto count = static_cast<size_t>(sqlite3_column_count(statement));
  if (columns_.size() > count) columns_.resize(count);
  for (size_t i = 0; i < count; ++i) {
    const char* name = sqlite3_column_name(statement, static_cast<int>(i));
    if (name == nullptr) name = "";
    const char* const declared = sqlite3_column_decltype(statement, static_cast<int>(i));
    if (i == columns_.size()) {
      columns_.push_back(ReadDeclaration(name, declared));
    } else if (!IsDeclaredAs(columns_[i], name, declared)) {
      columns_[i] = ReadDeclaration(name, declared);
    }
  }
  return columns_;
}

}  // namespace hexad::compute::sql
