// What an INSERT or UPDATE puts into columns, converted as the columns' types want it
// (kept_values.h), with the ids that count by themselves (sequences.h).
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "compute/sql/language/edited_statement.h"
#include "compute/sql/language/operand_ranges.h"
#include "compute/sql/typing/statement_types.h"
#include "compute/sql/typing/stored_columns.h"
#include "compute/sql/values/wire.h"

namespace hexad::compute::sql {

// What stands around an expression.
struct CallsAround {
  std::string before;
  std::string after;
};
// Converts a value for a column of that type. `halves_to_even`: it is a double.
CallsAround KeptCalls(const KeptType& type, bool halves_to_even);

class StoredValues {
 public:
  // All outlive it.
  StoredValues(SqlConnection& connection, EditedStatement& statement, const StatementTypes& types)
      : connection_(connection), statement_(statement), types_(types) {}

  // After everything else that changes the statement. A report: a literal that the column refuses.
  std::optional<Report> Fit();
  // What has to run before the statement, in its transaction.
  const std::vector<std::string>& before() const { return before_; }
  // A value or default depends on the session's time zone. Only complete if the session has one.
  bool needs_zone() const { return needs_zone_; }

 private:
  bool Is(size_t i, std::string_view word) const { return statement_.IsWord(i, word); }
  size_t Next(size_t i) const;
  std::vector<TokenRange> PartsIn(size_t open) const;
  const StoredColumn* Find(std::string_view name) const;

  std::optional<Report> Insert(size_t into);
  std::optional<Report> Rows(size_t at);
  std::optional<Report> Upsert(size_t at, const std::string& row, bool several);
  std::optional<Report> Query(size_t begin, size_t end);
  std::optional<Report> Assign(size_t at);
  std::optional<Report> AssignRow(size_t open, size_t value);
  size_t EndOfAssignment(size_t at) const;

  // Columns that the client does not name, and what they get.
  void AddLeftOut();
  std::optional<std::string> OfLeftOut(const StoredColumn& column);

  std::optional<Report> Store(const TokenRange& value, const StoredColumn& column);
  std::optional<Report> StoreLiteral(const TokenRange& value, const StoredColumn& column);
  void NoteZone(uint32_t type, const StoredColumn& column);
  CallsAround CallsFor(const StoredColumn& column, bool halves_to_even) const;
  std::string NullError(const StoredColumn& column) const;
  // 42804: no cast leads from the one type to the other.
  static std::optional<Report> Mismatch(uint32_t type, const StoredColumn& column);

  SqlConnection& connection_;
  EditedStatement& statement_;
  const StatementTypes& types_;
  std::string table_;
  std::vector<StoredColumn> columns_;
  std::vector<const StoredColumn*> targets_;
  std::string added_names_;
  std::string added_values_;
  std::vector<std::string> before_;
  bool needs_zone_ = false;
};

}  // namespace hexad::compute::sql
