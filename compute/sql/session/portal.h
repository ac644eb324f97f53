// A statement that a session has prepared, and one that it runs.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "compute/sql/catalogue/sql_connection.h"
#include "compute/sql/language/statement_words.h"
#include "compute/sql/session/declared_columns.h"
#include "compute/sql/typing/table_columns.h"
#include "compute/sql/values/types.h"
#include "compute/sql/values/wire.h"
#include "compute/sql/wire/copy.h"

namespace hexad::compute::sql {

struct PreparedStatement {
  std::string text;  // words.text points into it
  StatementWords words;
  std::vector<uint32_t> types;              // of $1, $2 ...; kUnspecified where nobody said
  std::vector<uint32_t> column_types = {};  // in what form they are kept or compared
  std::vector<std::string> before = {};     // run before it, in its transaction
  bool no_wait = false;                     // for the writer's place: FOR UPDATE NOWAIT
  // A COPY: what SQLite is asked for it, and the columns that it fills.
  std::optional<CopyStatement> copy = {};
  std::string copy_sql = {};
  std::vector<TableColumn> copy_columns = {};
  StatementPtr idle = nullptr;              // while no portal has it
  std::vector<uint32_t> result_types = {};  // as ResultTypesOf has them
  // Its columns' declared types when its client was told of them, or it ran first.
  std::optional<std::vector<Oid>> gives = {};
  // Of what types its client takes the columns to be, whichever portal runs it.
  std::optional<std::vector<uint32_t>> told = {};
  DeclaredColumns declared = {};

  bool ForSqlite() const { return words.kind == StatementKind::kSqlite || copy.has_value(); }
  // It may be taken back with what comes after it.
  bool NeedsTransaction() const { return ForSqlite() || words.kind == StatementKind::kSet; }
  std::string_view sql() const { return copy.has_value() ? copy_sql : words.text; }
};

class Portal {
 public:
  // `statement`: of SQLite's, nullptr for the others.
  Portal(std::shared_ptr<PreparedStatement> prepared, StatementPtr statement)
      : prepared_(std::move(prepared)), statement_(std::move(statement)) {}
  ~Portal();
  Portal(const Portal&) = delete;
  Portal& operator=(const Portal&) = delete;

  const PreparedStatement& prepared() const { return *prepared_; }
  const StatementWords& words() const { return prepared_->words; }
  const std::vector<std::string>& before() const { return prepared_->before; }
  // Its rows are a COPY's lines.
  bool copies_out() const { return prepared_->copy.has_value() && !prepared_->copy->from; }
  sqlite3_stmt* statement() const { return statement_.get(); }
  // SQLite's ADD COLUMN has a result column if it checks the table's rows.
  bool has_columns() const {
    return statement_ != nullptr && sqlite3_column_count(statement()) > 0 &&
           words().tag != "ALTER TABLE";
  }
  bool writes() const {
    return statement_ != nullptr && (!before().empty() || sqlite3_stmt_readonly(statement()) == 0);
  }

  // Why `bind` is none for this statement: its counts and lengths, or text that is not UTF-8.
  std::optional<Report> Misfit(const Bind& bind) const;
  // A parameter's value depends on the session's time zone. REQUIRES: !Misfit(bind).
  bool NeedsZone(const Bind& bind) const;
  // REQUIRES: !Misfit(bind). INVALID_ARGUMENT: a value that is none of its type.
  absl::Status BindValues(const Bind& bind);

  // SQLITE_ROW: a row is there for GiveRow, the same until then. SQLITE_SCHEMA: the table was
  // changed, and rows would not be any more what the client was told.
  int Step(SqlConnection& connection);
  bool begun() const { return begun_; }
  bool finished() const { return finished_; }
  // Tells what its rows are. After the first Step every expression has a type.
  void Describe(Answers& answers);
  // The same before the first row, if it has not been told yet.
  void Introduce(Answers& answers);
  // INVALID_ARGUMENT: a value that cannot be told in the format that was asked for.
  // RESOURCE_EXHAUSTED: a row too long to be sent.
  absl::Status GiveRow(Answers& answers);
  uint64_t rows() const { return rows_; }

 private:
  bool GivesWhatWasTold();
  const std::vector<Column>& Columns();

  std::shared_ptr<PreparedStatement> prepared_;
  StatementPtr statement_;
  std::vector<Format> result_formats_;
  std::vector<Column> columns_;
  std::vector<size_t> rooms_;  // of a char(n): so many characters are shown; 0: it is none
  bool described_ = false;
  bool introduced_ = false;
  bool begun_ = false;
  bool has_row_ = false;
  bool finished_ = false;
  uint64_t rows_ = 0;
};

// Tells what the columns are of a statement that does not run.
void DescribeColumns(PreparedStatement& prepared, sqlite3_stmt* statement, Answers& answers);
// How many parameters it has: the highest n of $n.
int ParametersOf(sqlite3_stmt* statement);

}  // namespace hexad::compute::sql
