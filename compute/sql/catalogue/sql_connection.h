// One client's SQLite connection to a database: opened as this server needs it, and asked in this
// server's words.
#pragma once

#include <sqlite3.h>

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "compute/sql/catalogue/volume_functions.h"
#include "compute/sql/functions/added_functions.h"
#include "compute/sql/functions/functions.h"
#include "compute/sql/values/wire.h"
#include "compute/sqlite/sqlite_vfs.h"

namespace hexad::compute::sql {

struct FinalizeStatement {
  void operator()(sqlite3_stmt* statement) const { sqlite3_finalize(statement); }
};
using StatementPtr = std::unique_ptr<sqlite3_stmt, FinalizeStatement>;

inline constexpr size_t kMaxChangedBytes = 512 << 20;  // of pages, in one transaction

// Belongs to one thread at a time; only Interrupt may be called beside.
class SqlConnection {
 public:
  // NOT_FOUND: no such database. UNAVAILABLE: it cannot be read now.
  static absl::StatusOr<std::unique_ptr<SqlConnection>> Open(const std::string& vfs,
                                                             const std::string& database,
                                                             MakeClone clone);
  ~SqlConnection();
  SqlConnection(const SqlConnection&) = delete;
  SqlConnection& operator=(const SqlConnection&) = delete;

  // The first statement of `sql`, and what follows it. A null statement: there was none.
  // REQUIRES, of `sql`: a zero byte follows it; SQLite copies what has none.
  struct Prepared {
    StatementPtr statement;
    std::string_view rest;
    int result = SQLITE_OK;  // otherwise LastReport says why there is no statement
  };
  // `lasting`: it will be run many times. The first statement that fails may want the catalogue,
  // whose tables and functions are there from then on.
  Prepared Prepare(std::string_view sql, bool lasting);
  // Runs a statement of our own. An SQLite result code.
  int Run(const std::string& sql);
  // sqlite3_step. After a backtrack SQLite looks at the schema again first.
  int Step(sqlite3_stmt* statement);
  // A statement runs first now: alone it is a transaction, with a time of its own.
  void BeginStatement() {
    if (!in_transaction()) time_ = {};
    looked_up_ = 0;
  }
  // False: a cancel came, for a statement that has rows to give yet. Once that is reset it begins.
  bool Begin();
  // Resets those that have rows to give yet. While there is one, SQLite keeps a cancel for whatever
  // comes next, a commit or rollback as well.
  void StopStatements();
  // REQUIRES: StopStatements().
  void RollBack();
  // SQLite prepares by the schema that it remembers. This compares it with the file's, under a lock
  // of its own outside of a transaction. An SQLite result code.
  int LookAtSchema();
  // Whether that schema has everything that the statement names.
  bool Understands(const std::string& sql);
  // As in CREATE TABLE, also of what a view has from there; empty if it has no type, nothing if
  // there is no such column.
  std::optional<std::string> DeclaredType(const std::string& table, const std::string& column);
  // Appends the first column of a query's rows. It reads the file, so a transaction's snapshot
  // begins. An SQLite result code.
  int ReadTexts(const std::string& query, std::vector<std::string>& texts);
  // The CREATE VIEW of that name, which is empty if it cannot be read now. Nothing: it is no view,
  // and the file was not read.
  std::optional<std::string> ViewDefinition(const std::string& name);
  // Adds the catalogue's tables and functions. False: they were there.
  bool LoadCatalogue();
  SessionFacts& facts() { return facts_; }
  // Of the call that failed last. `ran`: the statement that was stepped, if one was.
  Report LastReport(int result, sqlite3_stmt* ran = nullptr);

  bool in_transaction() const { return sqlite3_get_autocommit(db_) == 0; }
  // The transaction has changed more pages than one may: SQLite holds them all until it commits.
  bool HoldsTooMuch() const;
  // A foreign key that is looked at when the transaction commits has nothing to refer to yet.
  bool HasBrokenKeys() const;
  int64_t changes() const { return sqlite3_changes64(db_); }
  DatabaseFile& file() const { return *file_; }
  // The statement that runs, if one does, ends with SQLITE_INTERRUPT. Thread-safe.
  void Interrupt() { sqlite3_interrupt(db_); }

 private:
  Prepared PrepareOnce(std::string_view sql, bool lasting);
  // True: it was not there, and a statement that failed so may have wanted it.
  bool AddsCatalogue(int result);
  void ForgetSchema();
  static int LookUp(void* connection);
  SqlConnection(sqlite3* db, DatabaseFile* file) : db_(db), file_(file) {}

  sqlite3* const db_;
  DatabaseFile* const file_;
  SessionFacts facts_;
  TransactionTime time_;   // now()
  bool runs_own_ = false;  // in Run, whose statements are the endpoint's
  StatementPtr look_;      // LookAtSchema's
  int turns_ = 0;          // of LookUp
  int64_t looked_up_ = 0;  // when it did last, in ms; 0: not in this statement
  bool has_catalogue_ = false;
  bool held_too_much_ = false;  // so a statement was stopped
};

}  // namespace hexad::compute::sql
