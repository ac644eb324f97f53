// Running one statement: who may, with whose place, row by row.
#include <chrono>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "compute/sql/language/dialect.h"
#include "compute/sql/language/edited_statement.h"
#include "compute/sql/language/tokens.h"
#include "compute/sql/session/session.h"
#include "compute/sql/typing/operand_types.h"
#include "compute/sql/typing/session_zone.h"
#include "compute/sql/typing/statement_types.h"
#include "compute/sql/values/encoding.h"
#include "compute/sql/values/sql_state.h"

namespace hexad::compute::sql {
namespace {

constexpr std::string_view kNoSuchConflictTarget = "42P10";

// The passes over a statement rely on a bounded depth. Before 3.46, SQLite's parser enforced this
// one; now neither parentheses nor unary plus count toward any limit of its own.
bool IsNestedTooDeeply(std::string_view sql) {
  constexpr int kMaxNesting = 100;
  if (sqlite3_libversion_number() < 3'046'000) return false;
  int parentheses = 0;
  int signs = 0;  // in a row
  Tokens tokens(sql);
  while (const auto token = tokens.Next()) {
    parentheses += (token->Is("(") ? 1 : 0) - (token->Is(")") ? 1 : 0);
    const bool is_sign = token->Is("+") || token->Is("-") || token->Is("~") ||
                         absl::EqualsIgnoreCase({token->text.data(), token->text.size()}, "not");
    signs = is_sign ? signs + 1 : 0;
    if (parentheses + signs > kMaxNesting) return true;
  }
  return false;
}

// An upsert's target matches an expression index only once it is fitted, as the index was. Until
// then, SQLite checks the statement without it. Fit always prepares an upsert again.
SqlConnection::Prepared PrepareUnfitted(SqlConnection& connection, std::string_view sql,
                                        bool lasting) {
  auto prepared = connection.Prepare(sql, lasting);
  if (prepared.result != SQLITE_ERROR ||
      connection.LastReport(prepared.result).sqlstate != kNoSuchConflictTarget) {
    return prepared;
  }
  EditedStatement statement(sql);
  bool target = false;
  for (size_t i = 1; i < statement.size(); ++i) {
    if (statement.IsWord(i, "DO")) target = false;
    if (target) statement.Drop(i);
    if (statement.IsWord(i - 1, "ON") && statement.IsWord(i, "CONFLICT")) target = true;
  }
  prepared = connection.Prepare(statement.Text(), lasting);
  prepared.rest = sql.substr(statement.length());
  return prepared;
}

}  // namespace

std::shared_ptr<PreparedStatement> Session::PrepareFirst(std::string_view& sql, bool lasting) {
  auto prepared = std::make_shared<PreparedStatement>();
  const StatementWords words = WordsOf(sql);
  if (words.kind != StatementKind::kSqlite) {
    prepared->text = std::string(words.text.substr(0, EndOfStatement(words.text)));
    sql = words.text.substr(prepared->text.size());
    prepared->words = WordsOf(prepared->text);
    const bool copies = prepared->words.kind == StatementKind::kCopy;
    return copies && !PrepareCopy(*prepared, lasting) ? nullptr : prepared;
  }
  Translation translation = Translate(words.text);
  if (translation.needs_zone && settings_.HasZone()) translation.refusal = ZoneRefusal();
  if (translation.refusal.has_value()) {
    Fail(*translation.refusal);
    return nullptr;
  }
  if (translation.text.has_value()) return PrepareTranslated(sql, std::move(translation), lasting);
  ChooseSnapshot(/*writes=*/false);
  auto first = PrepareUnfitted(*connection_, words.text, lasting);
  if (first.result != SQLITE_OK) {
    Fail(connection_->LastReport(first.result));
    return nullptr;
  }
  prepared->text = std::string(words.text.substr(0, words.text.size() - first.rest.size()));
  sql = first.rest;
  prepared->words = WordsOf(prepared->text);
  return Keep(std::move(first.statement), *prepared, lasting) ? prepared : nullptr;
}

// What the client said tells the tag; what SQLite gets is the translation.
std::shared_ptr<PreparedStatement> Session::PrepareTranslated(std::string_view& sql,
                                                              Translation translation,
                                                              bool lasting) {
  if (!IsUtf8(*translation.text)) {  // E'\xff'
    Fail(NotUtf8(*translation.text));
    return nullptr;
  }
  auto prepared = std::make_shared<PreparedStatement>();
  prepared->words = WordsOf(sql);
  const std::string_view rest = prepared->words.text.substr(translation.length);
  prepared->text = *std::move(translation.text);
  prepared->before = std::move(translation.before);
  prepared->no_wait = translation.no_wait;
  prepared->words.text = prepared->text;
  sql = rest;
  if (translation.nothing_to_do) {
    prepared->words.kind = StatementKind::kNothing;
    return prepared;
  }
  ChooseSnapshot(/*writes=*/false);
  auto only = PrepareUnfitted(*connection_, prepared->text, lasting);
  if (only.result != SQLITE_OK) {
    Fail(connection_->LastReport(only.result));
    return nullptr;
  }
  return Keep(std::move(only.statement), *prepared, lasting) ? prepared : nullptr;
}

// `statement` is what SQLite has made of `text`, and becomes one whose literals and operators are
// as their columns' types want them. False: it failed.
bool Session::Fit(StatementPtr& statement, std::string& text, PreparedStatement& prepared,
                  bool lasting) {
  if (IsNestedTooDeeply(text)) {
    Fail(kTooLarge, "the statement is nested more than 100 levels deep");
    return false;
  }
  connection_->facts().has_zone = settings_.HasZone();
  Fitted fitted = FitOperands(*connection_, text, prepared.types, prepared.column_types);
  if (fitted.refusal.has_value()) Fail(*fitted.refusal);
  if (!fitted.text.has_value()) return !fitted.refusal.has_value();
  auto again = connection_->Prepare(*fitted.text, lasting);
  if (again.statement == nullptr) {
    Fail(connection_->LastReport(again.result));
    return false;
  }
  statement = std::move(again.statement);
  text = *std::move(fitted.text);
  prepared.before.insert(prepared.before.end(), fitted.before.begin(), fitted.before.end());
  return true;
}

// With what can be said of its values before there are any. False: it failed.
bool Session::Keep(StatementPtr statement, PreparedStatement& prepared, bool lasting) {
  if (statement == nullptr) return true;
  prepared.types.resize(static_cast<size_t>(ParametersOf(statement.get())), kUnspecified);
  if (!Fit(statement, prepared.text, prepared, lasting)) return false;
  prepared.words.text = SkipBlanks(prepared.text);
  prepared.result_types = ResultTypesOf(*connection_, prepared.text, statement.get());
  prepared.idle = std::move(statement);
  return true;
}

bool Session::MayRun(const StatementWords& words) {
  const bool ends_it = words.kind == StatementKind::kRollback ||
                       words.kind == StatementKind::kRollbackTo ||
                       words.kind == StatementKind::kCommit || words.kind == StatementKind::kEmpty;
  if (!failed_ || ends_it) return true;
  Fail(kFailedTransaction,
       "current transaction is aborted, commands ignored until end of transaction block");
  return false;
}

// The place is asked for before the statement begins: its snapshot, if the transaction has none
// yet, is taken after all that came before it.
bool Session::HasPlaceFor(const Portal& portal) {
  if (!portal.writes() || portal.begun()) return true;
  return connection_->file().AwaitWriterPlace(granted_);
}

// What of a statement is statements of its own for SQLite; false: one failed.
bool Session::RunBefore(const Portal& portal) {
  if (portal.before().empty() || portal.begun()) return true;
  EnterImplicit();
  ChooseSnapshot(/*writes=*/true);
  connection_->LoadCatalogue();  // they may write to tables whose indexes call its functions
  for (const std::string& sql : portal.before()) {
    const int result = connection_->Run(sql);
    if (result == SQLITE_OK) continue;
    Fail(connection_->LastReport(result));
    return false;
  }
  return true;
}

Session::RunEnd Session::Run(Portal& portal, uint64_t up_to, bool describe) {
  if (!MayRun(portal.words())) return RunEnd::kFailed;
  StartClock();
  if (cancelled_.exchange(false)) {
    Fail(kQueryCanceled, "canceling statement due to user request");
    return RunEnd::kFailed;
  }
  const RunEnd end = portal.statement() == nullptr ? Control(portal.words())
                                                   : RunStatement(portal, up_to, describe);
  if (end == RunEnd::kDone) stop_at_.reset();
  return end;
}

// One statement's time: it waits for the writer's place in it, and for its client to take rows.
void Session::StartClock() {
  const Duration limit = settings_.ForStatement();
  if (limit == Duration() || stop_at_.has_value()) return;
  stop_at_ = std::chrono::steady_clock::now() + std::chrono::nanoseconds(limit.nanos());
}

bool Session::IsLate() const {
  return stop_at_.has_value() && std::chrono::steady_clock::now() >= *stop_at_;
}

// A read outside of a transaction waits for nobody's commit but this session's own, which it must
// see; preparing a statement reads the schema.
void Session::ChooseSnapshot(bool writes) {
  const bool alone = transaction_ == Transaction::kNone && !writes &&
                     (seen_ == Lsn::None() || volume().IsDurable(seen_));
  connection_->file().set_snapshot_kind(alone ? SnapshotAt::kDurable : SnapshotAt::kNewest);
}

// One step further; false: it failed.
bool Session::Step(Portal& portal) {
  if (!portal.begun()) {
    ChooseSnapshot(portal.writes());
    if (const absl::Status admitted = file().AdmitStatement(); !admitted.ok()) {
      Fail(ReportOf(admitted));
      return false;
    }
  }
  connection_->facts().stop_at = stop_at_;
  const int result = portal.Step(*connection_);
  connection_->facts().stop_at.reset();
  Saw();
  if (result == SQLITE_ROW || result == SQLITE_DONE) return true;
  const Report report = connection_->LastReport(result, portal.statement());
  Fail(result == SQLITE_INTERRUPT && IsLate() ? TookTooLong() : report);
  return false;
}

Session::RunEnd Session::RunStatement(Portal& portal, uint64_t up_to, bool describe) {
  Answers answers(out_);
  if (portal.writes() && (settings_.ReadOnly() || file().database().is_replica())) {
    const std::string& why = file().database().replica_refusal();
    const std::string_view tag = portal.words().tag;
    Fail(kReadOnlyTransaction,
         absl::StrCat("cannot execute ", std::string(tag == "INSERT 0" ? "INSERT" : tag),
                      " in a read-only transaction", why.empty() ? "" : ": ", why));
    return RunEnd::kFailed;
  }
  if (portal.writes() && connection_->HoldsTooMuch()) {
    Fail(TooMuchChanged());
    return RunEnd::kFailed;
  }
  if (!HasPlaceFor(portal)) {
    const bool gave_up = std::exchange(gave_up_, false);
    if (!gave_up && !portal.prepared().no_wait) return RunEnd::kPlace;
    connection_->file().LeaveWriterPlace();
    Fail(IsLate()
             ? TookTooLong()
             : Report{.sqlstate = "55P03",
                      .message = gave_up ? "another transaction writes, and has not ended in time"
                                         : "could not obtain lock: another transaction writes"});
    return RunEnd::kFailed;
  }
  gave_up_ = false;
  if (!RunBefore(portal)) return RunEnd::kFailed;
  if (!portal.prepared().copy_columns.empty()) return BeginCopyIn(portal);
  const bool rows = portal.has_columns();
  tells_ = tells_ || rows;
  // SQLite would commit when the statement is let go of, also after a failure or half of its rows.
  if (rows && portal.writes()) EnterImplicit();
  const bool introduced = (describe && rows) || portal.copies_out();
  for (;;) {
    if (up_to != 0 && portal.rows() == up_to) {
      answers.PortalSuspended();
      return RunEnd::kDone;
    }
    if (!Step(portal)) return RunEnd::kFailed;
    if (introduced) portal.Introduce(answers);
    if (portal.finished()) break;
    if (out_.size() >= kSendBytes) return RunEnd::kFull;
    if (const absl::Status row = portal.GiveRow(answers); !row.ok()) {
      Fail(absl::IsResourceExhausted(row) ? kTooLarge : kBadBinary, std::string(row.message()));
      return RunEnd::kFailed;
    }
  }
  if (transaction_ == Transaction::kNone) {
    connection_->file().LeaveWriterPlace();
    settings_.EndTransaction(/*committed=*/true, answers);  // select set_config(...)
  }
  const StatementWords& words = portal.words();
  const auto changed = static_cast<uint64_t>(connection_->changes());
  const uint64_t count = words.gives_rows ? portal.rows() : changed;
  if (portal.copies_out()) answers.CopyDone();
  answers.CommandComplete(words.counts ? absl::StrCat(words.tag, " ", count) : words.tag);
  return RunEnd::kDone;
}

}  // namespace hexad::compute::sql
