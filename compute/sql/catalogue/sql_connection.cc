#include "compute/sql/catalogue/sql_connection.h"

#include <algorithm>
#include <array>
#include <ctime>
#include <limits>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "compute/sql/catalogue/broken_constraint.h"
#include "compute/sql/catalogue/catalogue.h"
#include "compute/sql/catalogue/volume_tables.h"
#include "compute/sql/functions/added_functions.h"
#include "compute/sql/functions/functions.h"
#include "compute/sql/language/statement_words.h"
#include "compute/sql/language/tokens.h"
#include "compute/sql/values/function_values.h"
#include "compute/sql/values/letters.h"
#include "compute/sql/values/sql_state.h"
#include "compute/sqlite/open_failure.h"
#include "process/baton.h"
#include "quorum/base/check.h"

namespace hexad::compute::sql {
namespace {

// The journal never leaves memory. Pages reach the file at the commit, or when a transaction has
// changed more than 16 MiB of them: there it shows how much log it will take. What is sorted may be
// larger than memory: temporary files are the system's.
constexpr char kSettings[] =
    "pragma journal_mode = memory; pragma cache_spill = -16384; pragma foreign_keys = on;"
    "pragma secure_delete = on;";  // or the nodes keep freed pages

// They are the process's, or keep others from its threads, its memory and the writer's place.
constexpr std::array<std::string_view, 6> kPragmasForAll = {
    "busy_timeout", "cache_size",      "hard_heap_limit",
    "locking_mode", "soft_heap_limit", "temp_store_directory"};

// Other files are other volumes: a transaction over two of them would be two.
// `runs_own`: the connection's runs_own_.
int Authorize(void* runs_own, int action, const char* first, const char* second, const char*,
              const char*) {
  if (action == SQLITE_ATTACH || action == SQLITE_DETACH) return SQLITE_DENY;
  // From 3.45, SQLite has functions with these names of PostgreSQL's, and with another meaning.
  if (action == SQLITE_FUNCTION &&
      (SameWord(second, "jsonb_insert") || SameWord(second, "jsonb_object"))) {
    return SQLITE_DENY;
  }
  // They write, so a client's SELECT must not call them: it may be read-only (dependents.cc).
  if (action == SQLITE_FUNCTION && std::string_view(second).starts_with("pg_before_")) {
    return *static_cast<const bool*>(runs_own) ? SQLITE_OK : SQLITE_DENY;
  }
  if (action != SQLITE_PRAGMA || second == nullptr) return SQLITE_OK;
  const bool for_all = std::ranges::any_of(
      kPragmasForAll, [first](std::string_view name) { return SameWord(name, first); });
  const bool no_way_back = SameWord(first, "journal_mode") && SameWord(second, "off");
  return for_all || no_way_back ? SQLITE_DENY : SQLITE_OK;
}

// Of SQLite's instructions: each may write a value of kMaxValueBytes, and so many of those are what
// one transaction may hold.
constexpr int kFewInstructions = 100;
constexpr int kTurnsOfBaton = 500;  // together some milliseconds, if each is as short as most
constexpr int64_t kSlowMillis = 4;

// To the next tick of the kernel's: a few nanoseconds.
int64_t CoarseMillis() {
  timespec now{};
  clock_gettime(CLOCK_MONOTONIC_COARSE, &now);
  return int64_t{now.tv_sec} * 1'000 + now.tv_nsec / 1'000'000;
}

// A table's or column's name for SQLite. What stands in `` is never taken for a text.
std::string Quoted(const std::string& name) {
  return absl::StrCat("`", absl::StrReplaceAll(name, {{"`", "``"}}), "`");
}

absl::Status CannotOpen(const std::string& database, std::string_view why) {
  return absl::UnavailableError(
      absl::StrCat("database \"", database, "\" cannot be opened now: ", std::string(why)));
}

// Clients give up when they are told that a database does not exist, and else try again: only what
// is known not to exist is NOT_FOUND.
absl::Status NotOpened(const std::string& database, const absl::Status& why) {
  const bool unknown =
      why.ok() || absl::IsNotFound(why) || absl::IsInvalidArgument(why) || absl::IsOutOfRange(why);
  if (!unknown)
    return absl::Status(why.code(), CannotOpen(database, std::string(why.message())).message());
  std::string message = absl::StrCat("database \"", database, "\" does not exist");
  if (database.find('@') != std::string::npos && !why.ok() && !absl::IsNotFound(why)) {
    absl::StrAppend(&message, ": ", std::string(why.message()));
  }
  return absl::NotFoundError(message);
}

}  // namespace

absl::StatusOr<std::unique_ptr<SqlConnection>> SqlConnection::Open(const std::string& vfs,
                                                                   const std::string& database,
                                                                   MakeClone clone) {
  // For SQLite a URI, with parameters.
  if (database.starts_with("file:")) return NotOpened(database, absl::OkStatus());
  sqlite3* db = nullptr;
  const int flags = SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE | SQLITE_OPEN_NOMUTEX;
  const int opened = sqlite3_open_v2(database.c_str(), &db, flags, vfs.c_str());
  DatabaseFile* const file = opened == SQLITE_OK ? FileOf(db) : nullptr;
  std::unique_ptr<SqlConnection> connection(new SqlConnection(db, file));
  if (opened == SQLITE_CANTOPEN) return NotOpened(database, TakeWhyNotOpened());
  if (file == nullptr) return CannotOpen(database, sqlite3_errmsg(db));
  file->set_snapshot_kind(SnapshotAt::kDurable);  // who comes waits for nobody's commit
  file->GuardSchema();
  file->ZeroUnusedBytes();
  sqlite3_extended_result_codes(db, 1);
  // "statsu" is a column that there is not, never a text. Schemas that have such texts are read.
  sqlite3_db_config(db, SQLITE_DBCONFIG_DQS_DML, 0, nullptr);
  sqlite3_db_config(db, SQLITE_DBCONFIG_DQS_DDL, 0, nullptr);
  // Debian 13's SQLite has this table, with which a client could overwrite any page.
  sqlite3_create_module(db, "sqlite_dbpage", nullptr, nullptr);
  sqlite3_limit(db, SQLITE_LIMIT_LENGTH, static_cast<int>(kMaxValueBytes));
  const std::string page_size = absl::StrCat("pragma page_size = ", file->database().page_size());
  if (connection->Run(page_size) != SQLITE_OK || connection->Run(kSettings) != SQLITE_OK) {
    return CannotOpen(database, connection->LastReport(SQLITE_IOERR).message);
  }
  sqlite3_set_authorizer(db, Authorize, &connection->runs_own_);
  sqlite3_progress_handler(db, kFewInstructions, LookUp, connection.get());
  connection->facts_.database = database;
  AddFunctions(db, connection->facts_.database, &connection->time_);
  AddIntervalCollation(db);
  AddLike(db);
  AddTextOverrides(db);
  AddJsonChanges(db);
  AddLetters(db);
  AddKeptValues(db);
  AddSequences(db, connection->facts_.database);
  AddDependents(db);
  AddTouchedRows(db);
  AddVolumeFunctions(db, *file, std::move(clone));
  AddVolumeTables(db, *file);
  return connection;
}

SqlConnection::~SqlConnection() {
  look_.reset();
  sqlite3_close_v2(db_);
}

int SqlConnection::LookUp(void* connection) {
  auto& self = *static_cast<SqlConnection*>(connection);
  const int64_t now = CoarseMillis();
  const bool slow = self.looked_up_ != 0 && now - self.looked_up_ > kSlowMillis;
  self.looked_up_ = now;
  if (slow || ++self.turns_ % kTurnsOfBaton == 0) process::PassBaton();
  self.held_too_much_ = self.HoldsTooMuch();
  return self.held_too_much_ || self.facts_.IsLate() ? 1 : 0;
}

bool SqlConnection::HoldsTooMuch() const {
  if (file_->lock() < FileLock::kReserved) return false;
  int bytes = 0;
  int highest = 0;
  sqlite3_db_status(db_, SQLITE_DBSTATUS_CACHE_USED, &bytes, &highest, /*resetFlg=*/0);
  return static_cast<size_t>(bytes) > kMaxChangedBytes;
}

bool SqlConnection::HasBrokenKeys() const {
  int broken = 0;
  int highest = 0;
  sqlite3_db_status(db_, SQLITE_DBSTATUS_DEFERRED_FKS, &broken, &highest, /*resetFlg=*/0);
  return broken != 0;
}

int SqlConnection::Run(const std::string& sql) {
  const auto run = [&] { return sqlite3_exec(db_, sql.c_str(), nullptr, nullptr, nullptr); };
  runs_own_ = true;
  int result = run();
  if (result == kOldSchema) {
    ForgetSchema();
    result = run();
  }
  runs_own_ = false;
  return result;
}

int SqlConnection::Step(sqlite3_stmt* statement) {
  const bool begun = sqlite3_stmt_busy(statement) != 0;
  const int result = sqlite3_step(statement);
  // SQLite could not prepare it again: a new check or index may call a function of the catalogue.
  const bool unprepared = !begun && result == SQLITE_ERROR && sqlite3_expired(statement) != 0;
  if (result != kOldSchema && !(unprepared && LoadCatalogue())) return result;
  sqlite3_reset(statement);
  if (result == kOldSchema) ForgetSchema();
  return sqlite3_step(statement);
}

// Statements that are prepared notice, and are prepared again. If a cancel comes in between, it is
// done when it is asked for next.
void SqlConnection::ForgetSchema() {
  const char* const reset = "pragma writable_schema = reset";
  if (sqlite3_exec(db_, reset, nullptr, nullptr, nullptr) == SQLITE_OK) file_->SchemaForgotten();
}

bool SqlConnection::Begin() {
  const int result = Run("begin");
  INVARIANT(result == SQLITE_OK || result == SQLITE_INTERRUPT);
  // What has rows to give yet began before it, and keeps its time.
  sqlite3_stmt* runs = sqlite3_next_stmt(db_, nullptr);
  while (runs != nullptr && sqlite3_stmt_busy(runs) == 0) runs = sqlite3_next_stmt(db_, runs);
  if (runs == nullptr) time_ = {};
  return result == SQLITE_OK;
}

void SqlConnection::StopStatements() {
  sqlite3_stmt* statement = nullptr;
  while ((statement = sqlite3_next_stmt(db_, statement)) != nullptr) {
    if (sqlite3_stmt_busy(statement) != 0) sqlite3_reset(statement);
  }
}

// A cancel may come just now.
void SqlConnection::RollBack() {
  while (in_transaction() && Run("rollback") == SQLITE_INTERRUPT) {
  }
  INVARIANT(!in_transaction());
}

int SqlConnection::LookAtSchema() {
  if (look_ == nullptr) {
    constexpr std::string_view kLook = "select 1 from sqlite_schema limit 0";
    Prepared prepared = PrepareOnce(kLook, /*lasting=*/true);
    if (prepared.result == kOldSchema) {
      ForgetSchema();
      prepared = PrepareOnce(kLook, /*lasting=*/true);
    }
    if (prepared.statement == nullptr) return prepared.result;
    look_ = std::move(prepared.statement);
  }
  const int looked = Step(look_.get());
  sqlite3_reset(look_.get());
  return looked == SQLITE_DONE ? SQLITE_OK : looked;
}

bool SqlConnection::Understands(const std::string& sql) {
  int result = PrepareOnce(sql, /*lasting=*/false).result;
  if (AddsCatalogue(result)) result = PrepareOnce(sql, /*lasting=*/false).result;
  return result == SQLITE_OK;
}

bool SqlConnection::AddsCatalogue(int result) {
  return (result & 0xff) == SQLITE_ERROR && LoadCatalogue();
}

bool SqlConnection::LoadCatalogue() {
  if (has_catalogue_) return false;
  AddCatalogue(db_, facts_);
  return has_catalogue_ = true;
}

std::optional<std::string> SqlConnection::DeclaredType(const std::string& table,
                                                       const std::string& column) {
  const char* type = nullptr;
  const int found = sqlite3_table_column_metadata(db_, nullptr, table.c_str(), column.c_str(),
                                                  &type, nullptr, nullptr, nullptr, nullptr);
  if (found == SQLITE_OK) return type == nullptr ? "" : type;
  // Views and tables of ours are not known there.
  const Prepared select = PrepareOnce(
      absl::StrCat("select ", Quoted(column), " from ", Quoted(table)), /*lasting=*/false);
  if (select.statement == nullptr) return std::nullopt;
  type = sqlite3_column_decltype(select.statement.get(), 0);
  return type == nullptr ? "" : type;
}

int SqlConnection::ReadTexts(const std::string& query, std::vector<std::string>& texts) {
  const Prepared prepared = Prepare(query, /*lasting=*/false);
  if (prepared.statement == nullptr) return prepared.result;
  int result = SQLITE_ROW;
  while ((result = Step(prepared.statement.get())) == SQLITE_ROW) {
    texts.emplace_back(TextOf(sqlite3_column_value(prepared.statement.get(), 0)));
  }
  return result == SQLITE_DONE ? SQLITE_OK : result;
}

std::optional<std::string> SqlConnection::ViewDefinition(const std::string& name) {
  // Only prepared, never run: SQLite has no other way to ask the schema that it remembers.
  const std::string drop = absl::StrCat("drop view ", Quoted(name));
  if (PrepareOnce(drop, /*lasting=*/false).result != SQLITE_OK) return std::nullopt;
  const std::string where =
      absl::StrCat(" where type = 'view' and name = ", QuotedText(name), " collate nocase");
  std::vector<std::string> found;
  ReadTexts(absl::StrCat("select sql from sqlite_temp_schema", where,
                         " union all select sql from sqlite_schema", where),
            found);
  return found.empty() ? "" : found.front();
}

SqlConnection::Prepared SqlConnection::Prepare(std::string_view sql, bool lasting) {
  Prepared prepared = PrepareOnce(sql, lasting);
  // It may know of no table that somebody else has made since. To look begins a transaction's
  // snapshot, so there that comes last.
  const bool looks_first = !in_transaction();
  for (const bool looks : {looks_first, !looks_first}) {
    if (prepared.result == SQLITE_OK) return prepared;
    if (looks) {
      const int looked = LookAtSchema();
      if (looked != SQLITE_OK) return {.statement = nullptr, .rest = {}, .result = looked};
    } else if (!AddsCatalogue(prepared.result)) {
      continue;
    }
    prepared = PrepareOnce(sql, lasting);
  }
  return prepared;
}

SqlConnection::Prepared SqlConnection::PrepareOnce(std::string_view sql, bool lasting) {
  Prepared prepared;
  INVARIANT(sql.data()[sql.size()] == '\0');
  if (sql.size() >= static_cast<size_t>(std::numeric_limits<int>::max())) {
    prepared.result = SQLITE_TOOBIG;
    return prepared;
  }
  sqlite3_stmt* statement = nullptr;
  const char* rest = nullptr;
  const unsigned flags = lasting ? SQLITE_PREPARE_PERSISTENT : 0;
  prepared.result = sqlite3_prepare_v3(db_, sql.data(), static_cast<int>(sql.size()) + 1, flags,
                                       &statement, &rest);
  prepared.statement.reset(statement);
  if (rest != nullptr) prepared.rest = sql.substr(static_cast<size_t>(rest - sql.data()));
  return prepared;
}

Report SqlConnection::LastReport(int result, sqlite3_stmt* ran) {
  if (result == SQLITE_INTERRUPT && std::exchange(held_too_much_, false)) return TooMuchChanged();
  Report report = ReportOf(result, sqlite3_errmsg(db_), file_->trouble());
  const bool broke = (result & 0xff) == SQLITE_CONSTRAINT && ran != nullptr;
  if (broke) NameBrokenConstraint(result, ran, report);
  return report;
}

}  // namespace hexad::compute::sql
