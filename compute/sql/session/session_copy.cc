// COPY. Out of a table it is a read whose rows are lines. Into one it is a transaction of INSERTs:
// after CopyInResponse the client's frames are lines, until CopyDone or CopyFail.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "compute/sql/language/dialect.h"
#include "compute/sql/language/tokens.h"
#include "compute/sql/session/session.h"
#include "compute/sql/typing/session_zone.h"
#include "compute/sql/typing/statement_types.h"
#include "compute/sql/typing/stored_columns.h"
#include "compute/sql/values/encoding.h"
#include "compute/sql/values/sql_state.h"

namespace hexad::compute::sql {
namespace {

constexpr std::string_view kUndefinedTable = "42P01";
constexpr std::string_view kUndefinedColumn = "42703";
constexpr std::string_view kBadCopyLine = "22P04";

template <typename Named>
const Named* Find(const std::vector<Named>& columns, const std::string& name) {
  for (const Named& column : columns) {
    if (SameWord(column.name, name)) return &column;
  }
  return nullptr;
}

std::string ListOf(const std::vector<std::string>& columns) {
  return columns.empty() ? "" : absl::StrCat(" (", absl::StrJoin(columns, ", "), ")");
}

std::string SelectFor(const CopyStatement& copy) {
  if (copy.table.empty()) return copy.query;
  const std::string columns = copy.columns.empty() ? "*" : absl::StrJoin(copy.columns, ", ");
  return absl::StrCat("select ", columns, " from ", copy.table);
}

}  // namespace

bool Session::PrepareCopy(PreparedStatement& prepared, bool lasting) {
  auto copy = ParseCopy(prepared.text);
  if (!copy.ok()) {
    const bool known = absl::IsUnimplemented(copy.status());
    Fail(known ? kFeatureNotSupported : kSyntaxError, std::string(copy.status().message()));
    return false;
  }
  prepared.copy = *std::move(copy);
  ChooseSnapshot(/*writes=*/false);
  if (prepared.copy->from && !PlanCopyIn(prepared)) return false;
  if (!prepared.copy->from) prepared.copy_sql = SelectFor(*prepared.copy);
  Translation translation = Translate(prepared.copy_sql);
  if (translation.refusal.has_value()) {
    Fail(*translation.refusal);
    return false;
  }
  if (translation.text.has_value()) prepared.copy_sql = *std::move(translation.text);
  if (!IsUtf8(prepared.copy_sql)) {
    Fail(NotUtf8(prepared.copy_sql));
    return false;
  }
  auto first = connection_->Prepare(prepared.copy_sql, lasting);
  if (first.statement == nullptr) {
    Fail(connection_->LastReport(first.result));
    return false;
  }
  prepared.idle = std::move(first.statement);
  const bool out = !prepared.copy->from;
  if (!Fit(prepared.idle, prepared.copy_sql, prepared, lasting)) return false;
  prepared.result_types = ResultTypesOf(*connection_, prepared.copy_sql, prepared.idle.get());
  if (!out) return true;
  if (sqlite3_bind_parameter_count(prepared.idle.get()) > 0) {
    Fail(kNoParameter, "there is no parameter $1: a COPY has none");
    return false;
  }
  if (sqlite3_stmt_readonly(prepared.idle.get()) != 0) return true;
  Fail(kFeatureNotSupported, "COPY (...) TO takes a query that reads");
  return false;
}

// The INSERT, and what its values are.
bool Session::PlanCopyIn(PreparedStatement& prepared) {
  const CopyStatement& copy = *prepared.copy;
  const std::string table = Unquoted(copy.table);
  const std::vector<TableColumn> all = InsertedColumns(*connection_, table);
  if (all.empty()) {
    Fail(kUndefinedTable, absl::StrCat("relation \"", table, "\" does not exist"));
    return false;
  }
  for (const std::string& name : copy.columns) {
    const TableColumn* column = Find(all, Unquoted(name));
    if (column == nullptr) {
      Fail(kUndefinedColumn,
           absl::StrCat("column ", name, " of relation \"", table, "\" does not exist"));
      return false;
    }
    if (std::ranges::count(copy.columns, name) > 1) {
      Fail("42701", absl::StrCat("column ", name, " specified more than once"));
      return false;
    }
    prepared.copy_columns.push_back(*column);
  }
  if (copy.columns.empty()) prepared.copy_columns = all;
  const std::vector<std::string> values(prepared.copy_columns.size(), "?");
  prepared.copy_sql =
      absl::StrCat("insert into ", copy.table, ListOf(copy.columns), " values", ListOf(values));
  return true;
}

// Alone it is a transaction of its own: all of its rows, or none.
Session::RunEnd Session::BeginCopyIn(Portal& portal) {
  EnterImplicit();
  ChooseSnapshot(/*writes=*/true);
  copy_in_.emplace(CopyIn{&portal, CopyReader(portal.prepared().copy->format)});
  Answers(out_).CopyInResponse(portal.prepared().copy_columns.size());
  return RunEnd::kCopyIn;
}

Session::Next Session::TakeForCopy(const ClientMessage& message) {
  if (std::holds_alternative<Terminate>(message)) return Next::kEnd;
  if (std::holds_alternative<Sync>(message) || std::holds_alternative<Flush>(message)) {
    return Next::kFrame;  // a client that pipelines has sent it before it knew
  }
  if (cancelled_.exchange(false)) {
    Fail(kQueryCanceled, "canceling statement due to user request");
    return EndCopyIn(/*failed=*/true);
  }
  if (IsLate()) {
    Fail(TookTooLong());
    return EndCopyIn(/*failed=*/true);
  }
  if (const auto* data = std::get_if<CopyData>(&message)) {
    copy_in_->reader.Feed(data->bytes);
    return InsertCopied() ? Next::kFrame : EndCopyIn(/*failed=*/true);
  }
  if (const auto* fail = std::get_if<CopyFail>(&message)) {
    FailCopy(kQueryCanceled, absl::StrCat("COPY from stdin failed: ", std::string(fail->why)));
    return EndCopyIn(/*failed=*/true);
  }
  if (!std::holds_alternative<CopyDone>(message)) {
    return End(kProtocolViolation, "a message that has no place in a COPY from stdin");
  }
  copy_in_->reader.Finish();
  return EndCopyIn(/*failed=*/!InsertCopied());
}

bool Session::FailCopy(std::string_view sqlstate, std::string message) {
  return FailCopy(Report{.sqlstate = sqlstate, .message = std::move(message)});
}

bool Session::FailCopy(Report report) {
  const CopyStatement& copy = *copy_in_->portal->prepared().copy;
  report.context.insert(0, absl::StrCat("COPY ", copy.table, ", line ", copy_in_->reader.line()));
  Fail(std::move(report));
  return false;
}

// The rows that are whole. False: one of them could not be.
bool Session::InsertCopied() {
  for (;;) {
    const auto next = copy_in_->reader.Next(copy_in_->row);
    if (!next.ok()) return FailCopy(ReportOfValue(next.status(), kBadCopyLine));
    if (!*next) return true;
    if (!InsertRow()) return false;
    ++copy_in_->rows;
  }
}

bool Session::InsertRow() {
  const std::vector<CopyValue>& row = copy_in_->row;
  const std::vector<TableColumn>& columns = copy_in_->portal->prepared().copy_columns;
  const auto fail_in_column = [&](size_t i, Report report) {
    report.context = absl::StrCat(", column ", columns[i].name);
    return FailCopy(std::move(report));
  };
  sqlite3_stmt* const statement = copy_in_->portal->statement();
  if (row.size() != columns.size()) {
    return FailCopy(kBadCopyLine,
                    absl::StrCat("a row has ", row.size(), " values, not ", columns.size()));
  }
  for (size_t i = 0; i < row.size(); ++i) {
    if (row[i].has_value() && !IsUtf8(*row[i])) return FailCopy(NotUtf8(*row[i]));
    if (settings_.HasZone() && row[i].has_value() && TextNeedsZone(columns[i].type, *row[i])) {
      return fail_in_column(i, ZoneRefusal());
    }
    const absl::Status bound =
        BindValue(statement, static_cast<int>(i) + 1, columns[i].type, Format::kText, row[i]);
    if (!bound.ok()) return fail_in_column(i, ReportOfValue(bound, kBadText));
  }
  const int result = connection_->Step(statement);
  Report report;
  if (result != SQLITE_DONE) report = connection_->LastReport(result, statement);
  sqlite3_reset(statement);
  Saw();
  if (result != SQLITE_ERROR) return result == SQLITE_DONE || FailCopy(std::move(report));
  // The INSERT checks lengths and ranges, but does not say which value failed.
  const auto stored =
      StoredColumnsOf(*connection_, Unquoted(copy_in_->portal->prepared().copy->table));
  for (size_t i = 0; i < row.size(); ++i) {
    const StoredColumn* const column = Find(stored, columns[i].name);
    if (column == nullptr || !row[i].has_value()) continue;
    if (!CheckText(column->kept, *row[i]).ok()) return fail_in_column(i, std::move(report));
  }
  return FailCopy(std::move(report));
}

Session::Next Session::EndCopyIn(bool failed) {
  const uint64_t rows = copy_in_->rows;
  copy_in_.reset();
  stop_at_.reset();
  // Several statements are one transaction; this one alone is durable when it is answered.
  const bool alone = query_.has_value() && !query_->one_of_many;
  if (!failed && alone) failed = !LeaveImplicit();
  if (!failed) Answers(out_).CommandComplete(absl::StrCat("COPY ", rows));
  if (!query_.has_value()) {
    running_ = nullptr;
    skips_ = failed;
    return Next::kSend;
  }
  query_->portal.reset();
  if (!failed) return GoOnWithQuery();
  query_.reset();
  return ReadyForQuery();
}

}  // namespace hexad::compute::sql
