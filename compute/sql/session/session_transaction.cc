// Transactions as PostgreSQL's clients know them, and what else the session answers without SQLite.
#include <algorithm>
#include <array>
#include <chrono>
#include <span>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "compute/sql/language/dialect_passes.h"
#include "compute/sql/language/table_constraints.h"
#include "compute/sql/language/tokens.h"
#include "compute/sql/session/session.h"
#include "compute/sql/values/sql_state.h"

namespace hexad::compute::sql {
namespace {

Report Warning(std::string_view sqlstate, std::string message) {
  return {.severity = "WARNING", .sqlstate = sqlstate, .message = std::move(message)};
}

bool Says(std::string_view statement, std::string_view first, std::string_view second) {
  const auto tokens = TokensOf(statement);
  for (size_t i = 0; i + 1 < tokens.size(); ++i) {
    if (SameWord(tokens[i], first) && SameWord(tokens[i + 1], second)) {
      return true;
    }
  }
  return false;
}

// What follows BEGIN, START TRANSACTION, BEGIN WORK. SQLite's own words say when it locks: here its
// first statement does.
std::span<const std::string_view> ModesIn(std::span<const std::string_view> begin) {
  constexpr std::array<std::string_view, 5> kNoModes = {"WORK", "TRANSACTION", "DEFERRED",
                                                        "IMMEDIATE", "EXCLUSIVE"};
  do {
    begin = begin.subspan(1);
  } while (!begin.empty() && std::ranges::any_of(kNoModes, [&](std::string_view word) {
    return SameWord(word, begin[0]);
  }));
  return begin;
}

constexpr std::array<std::string_view, 3> kOfTransaction = {"LOCAL", "TRANSACTION", "CONSTRAINTS"};

constexpr char kTablesWithKeys[] =
    "select sql from (select * from sqlite_schema union all select * from sqlite_temp_schema)"
    " where type = 'table' and instr(lower(sql), 'references')";

// Which kinds these tables have.
struct ForeignKeys {
  bool immediate = false;  // whatever SET CONSTRAINTS says
  bool to_defer = false;   // DEFERRABLE INITIALLY IMMEDIATE
};
ForeignKeys ForeignKeysOf(const std::vector<std::string>& create_tables) {
  ForeignKeys keys;
  for (const std::string& sql : create_tables) {
    for (const TableConstraint& key : DefinitionOf(sql).constraints) {
      if (key.kind != TableConstraint::Kind::kForeignKey) continue;
      keys.immediate = keys.immediate || !key.deferrable || key.restricts;
      keys.to_defer = keys.to_defer || (key.deferrable && !key.initially_deferred);
    }
  }
  return keys;
}

}  // namespace

Session::RunEnd Session::Control(const StatementWords& words) {
  Answers answers(out_);
  bool done = true;
  std::string tag = words.tag;
  switch (words.kind) {
    case StatementKind::kEmpty:
      answers.EmptyQueryResponse();
      return RunEnd::kDone;
    case StatementKind::kBegin:
      done = Begin(words);
      break;
    case StatementKind::kCommit:
    case StatementKind::kRollback:
      if (failed_) tag = "ROLLBACK";
      done = EndExplicitly(words);
      break;
    case StatementKind::kSavepoint:
      done = Savepoint(words);
      break;
    case StatementKind::kRollbackTo:
      done = RollBackTo(words);
      break;
    case StatementKind::kSet:
      done = Set(words);
      break;
    case StatementKind::kShow:
      done = Show(words);
      break;
    case StatementKind::kDeallocate:
      Deallocate(words);
      break;
    case StatementKind::kDiscard:
      done = Discard(words);
      break;
    case StatementKind::kCopy:
    case StatementKind::kNothing:
    case StatementKind::kSqlite:
      break;
  }
  if (!done) return RunEnd::kFailed;
  answers.CommandComplete(tag);
  return RunEnd::kDone;
}

bool Session::Begin(const StatementWords& words) {
  Answers answers(out_);
  const bool begun = transaction_ == Transaction::kExplicit;
  if (begun) {
    answers.Notice(Warning(kActiveTransaction, "there is already a transaction in progress"));
  }
  EnterImplicit();
  transaction_ = Transaction::kExplicit;
  const auto tokens = TokensOf(words.text);
  const absl::Status set =
      settings_.SetModes(ModesIn(tokens), Settings::Scope::kTransaction, answers);
  if (set.ok()) return true;
  if (!begun) RollBack();
  Fail(ReportOf(set));
  return false;
}

// COMMIT, ROLLBACK. With AND CHAIN another transaction of the same kind begins at once.
bool Session::EndExplicitly(const StatementWords& words) {
  const bool chains = Says(words.text, "AND", "CHAIN");
  const bool commits = words.kind == StatementKind::kCommit;
  if (Says(words.text, words.tag, "PREPARED")) {
    Fail(kFeatureNotSupported, absl::StrCat(words.tag, " PREPARED is not supported"));
    return false;
  }
  if (chains && transaction_ != Transaction::kExplicit) {
    Fail(kNoTransaction,
         absl::StrCat(words.tag, " AND CHAIN can only be used in transaction blocks"));
    return false;
  }
  if (!commits && transaction_ != Transaction::kExplicit) {
    Answers(out_).Notice(Warning(kNoTransaction, "there is no transaction in progress"));
  }
  const bool read_only = settings_.ReadOnly();
  if (commits && !Commit()) return false;
  if (!commits) RollBack();
  return !chains || Begin(WordsOf(read_only ? "begin read only" : "begin read write"));
}

bool Session::Commit() {
  if (transaction_ == Transaction::kNone) {
    Answers(out_).Notice(Warning(kNoTransaction, "there is no transaction in progress"));
    return true;
  }
  if (failed_) {
    RollBack();
    return true;
  }
  StopPortals();
  const int result = connection_->Run("commit");
  if (result == SQLITE_OK) {
    TransactionEnded(/*committed=*/true);
    return true;
  }
  const Report report = connection_->LastReport(result);
  RollBack();
  Fail(report);
  return false;
}

void Session::RollBack() {
  StopPortals();
  connection_->RollBack();
  TransactionEnded(/*committed=*/false);
}

// None outlives its transaction, or a failure. What has rows to give yet would keep the snapshot,
// and SQLite would take a cancel that was meant for it for one of what runs next.
void Session::StopPortals() {
  connection_->StopStatements();
  portals_are_over_ = true;
}

void Session::TransactionEnded(bool committed) {
  Saw();
  tells_ = true;
  transaction_ = Transaction::kNone;
  Answers answers(out_);
  settings_.EndTransaction(committed, answers);
  failed_ = false;
  savepoints_ = false;
  connection_->file().LeaveWriterPlace();
}

std::optional<Duration> Session::PlaceLimit() const {
  const Duration of_lock = settings_.ForPlace();
  std::optional<Duration> limit = of_lock == Duration() ? std::nullopt : std::optional(of_lock);
  if (!stop_at_.has_value()) return limit;
  const std::chrono::nanoseconds left = *stop_at_ - std::chrono::steady_clock::now();
  const Duration of_statement = Duration::Millis(left / std::chrono::milliseconds(1) + 1);
  return limit.has_value() ? std::min(*limit, of_statement) : of_statement;
}

std::optional<Duration> Session::IdleLimit() const {
  const bool idle = transaction_ == Transaction::kExplicit && !HasWork() && !copy_in_.has_value();
  const Duration limit = idle ? settings_.IdleInTransaction() : Duration();
  return limit == Duration() ? std::nullopt : std::optional(limit);
}

void Session::Abandon() {
  RollBack();
  copy_in_.reset();
  query_.reset();
  running_ = nullptr;
  portals_.clear();
}

// The writer's place and the snapshot are taken by the statements that need them.
void Session::EnterImplicit() {
  if (transaction_ != Transaction::kNone) return;
  while (!connection_->Begin()) StopPortals();
  transaction_ = Transaction::kImplicit;
}

bool Session::LeaveImplicit() { return transaction_ != Transaction::kImplicit || Commit(); }

bool Session::Savepoint(const StatementWords& words) {
  if (transaction_ != Transaction::kExplicit) {
    Fail(kNoTransaction, absl::StrCat(words.tag, " can only be used in transaction blocks"));
    return false;
  }
  savepoints_ = true;
  const int result = connection_->Run(std::string(words.text));
  if (result != SQLITE_OK) {
    Fail(connection_->LastReport(result));
    return false;
  }
  const std::string name = Unquoted(TokensOf(words.text).back());
  words.tag == "RELEASE" ? settings_.Release(name) : settings_.Savepoint(name);
  return true;
}

bool Session::RollBackTo(const StatementWords& words) {
  if (transaction_ != Transaction::kExplicit || !connection_->in_transaction()) {
    Fail("3B001", "no such savepoint");
    return false;
  }
  const std::string_view name = TokensOf(words.text).back();
  const int result = connection_->Run(absl::StrCat("rollback to ", std::string(name)));
  if (result != SQLITE_OK) {
    Fail(connection_->LastReport(result));
    return false;
  }
  failed_ = false;
  Answers answers(out_);
  settings_.RollBackTo(Unquoted(name), answers);
  return true;
}

bool Session::Set(const StatementWords& words) {
  Answers answers(out_);
  const auto tokens = TokensOf(words.text);
  const bool alone = transaction_ == Transaction::kNone;
  const std::string what = tokens.size() > 1 ? absl::AsciiStrToUpper(std::string(tokens[1])) : "";
  if (alone && std::ranges::count(kOfTransaction, what) > 0) {
    answers.Notice(Warning(kNoTransaction,
                           absl::StrCat("SET ", what, " can only be used in transaction blocks")));
  }
  if (what == "CONSTRAINTS") {
    return SetConstraints(tokens.back(), /*all=*/tokens.size() > 2 && SameWord(tokens[2], "ALL"));
  }
  const bool only_reads = settings_.ReadOnly() && connection_->file().lock() != FileLock::kNone;
  const absl::Status set = settings_.Change(words.text, answers);
  if (!set.ok()) {
    Report report = ReportOf(set);
    if (absl::IsNotFound(set)) report.sqlstate = "42704";
    Fail(std::move(report));
    return false;
  }
  if (!alone && only_reads && !settings_.ReadOnly()) {
    Fail(kActiveTransaction, "transaction read-write mode must be set before any query");
    return false;
  }
  if (alone) settings_.EndTransaction(/*committed=*/true, answers);
  return true;
}

// Of foreign keys. SQLite defers all of them or those that were declared so, to the commit.
bool Session::SetConstraints(std::string_view when, bool all) {
  const bool later = SameWord(when, "DEFERRED");
  if (!later && connection_->HasBrokenKeys()) {
    Fail("23503", "FOREIGN KEY constraint failed");
    return false;
  }
  if (transaction_ == Transaction::kNone) return true;
  std::vector<std::string> tables;
  ChooseSnapshot(/*writes=*/false);
  int result = later ? connection_->ReadTexts(kTablesWithKeys, tables) : SQLITE_OK;
  const ForeignKeys keys = ForeignKeysOf(tables);
  if (keys.to_defer && (keys.immediate || !all)) {
    Fail(NotSupported("deferring only some foreign keys",
                      "declare them DEFERRABLE INITIALLY DEFERRED"));
    return false;
  }
  if (result == SQLITE_OK && (keys.to_defer || !later)) {
    result = connection_->Run(absl::StrCat("pragma defer_foreign_keys = ", later ? "on" : "off"));
  }
  if (result != SQLITE_OK) Fail(connection_->LastReport(result));
  return result == SQLITE_OK;
}

bool Session::Show(const StatementWords& words) {
  const auto shown = settings_.Show(words.text);
  if (!shown.ok()) {
    Fail("42704", std::string(shown.status().message()));
    return false;
  }
  Answers answers(out_);
  if (query_.has_value()) {
    answers.RowDescription(std::vector<Column>{{shown->name, kText, -1, Format::kText}});
  }
  answers.BeginRow(1);
  answers.Value(shown->value);
  answers.EndRow();
  return true;
}

void Session::Deallocate(const StatementWords& words) {
  const std::string_view last = TokensOf(words.text).back();
  const bool all = SameWord(last, "ALL");
  const std::string name = Unquoted(last);
  std::erase_if(statements_, [&](const auto& entry) { return all || entry.first == name; });
}

// What a pool says between two of its clients: nothing may be left of what the first one made.
// Temporary tables, pragmas and plans are the SQLite connection's.
bool Session::Discard(const StatementWords& words) {
  const bool all = words.tag == "DISCARD ALL";
  const bool temporary = all || words.tag == "DISCARD TEMP";
  if (!temporary && words.tag != "DISCARD PLANS" && words.tag != "DISCARD SEQUENCES") {
    Fail(kSyntaxError, "DISCARD takes ALL, PLANS, SEQUENCES or TEMP");
    return false;
  }
  if (temporary && transaction_ != Transaction::kNone) {
    Fail(kActiveTransaction, absl::StrCat(words.tag, " cannot run inside a transaction block"));
    return false;
  }
  if (temporary) {
    std::erase_if(portals_, [this](const auto& entry) { return entry.second.get() != running_; });
  }
  // Only now: a portal gives its statement back to what prepared it.
  for (auto& [name, statement] : statements_) statement->idle.reset();
  if (!temporary) return true;
  if (all) statements_.clear();
  auto fresh = open_();
  if (!fresh.ok()) {
    Fail(ReportOf(fresh.status()));
    return false;
  }
  (*fresh)->facts().process = connection_->facts().process;
  {
    const absl::MutexLock lock(&connection_mutex_);
    connection_.swap(*fresh);
  }
  TellFacts();
  if (!all) return true;
  Answers answers(out_);
  const absl::Status reset = settings_.Change("RESET ALL", answers);
  settings_.EndTransaction(/*committed=*/true, answers);
  return reset.ok();
}

}  // namespace hexad::compute::sql
