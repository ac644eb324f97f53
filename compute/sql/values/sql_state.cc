#include "compute/sql/values/sql_state.h"

#include <sqlite3.h>

#include <algorithm>
#include <array>
#include <utility>

#include "absl/strings/str_cat.h"
#include "compute/core/user_error.h"
#include "compute/sql/values/hints.h"

namespace hexad::compute::sql {
namespace {

using Pair = std::pair<std::string_view, std::string_view>;

// SQLite has one code for everything that is wrong with a statement; what it is stands in the text.
constexpr std::array kOfText = {
    Pair{"cannot truncate a table referenced", "0A000"},
    Pair{"because other objects depend on it", "2BP01"},
    Pair{"multiple primary keys", "42P16"},
    Pair{"ON CONFLICT clause does not match", "42P10"},
    Pair{"cannot affect row a second time", "21000"},
    Pair{"value too long for type", "22001"},
    Pair{"numeric field overflow", "22003"},
    Pair{"violates not-null constraint", "23502"},
    Pair{"but expression is", "42804"},
    Pair{"a non-DEFAULT value", "428C9"},
    Pair{"invalid input syntax for type date", "22007"},
    Pair{"invalid input syntax for type time", "22007"},
    Pair{"invalid input syntax for type interval", "22007"},
    Pair{"no such table", "42P01"},
    Pair{"no such column", "42703"},
    Pair{"no such function", "42883"},
    Pair{"wrong number of arguments", "42883"},
    Pair{"no such index", "42704"},
    Pair{"no such trigger", "42704"},
    Pair{"no such view", "42P01"},
    Pair{"no such savepoint", "3B001"},
    Pair{"ambiguous column name", "42702"},
    Pair{"duplicate column name", "42701"},
    Pair{"already exists", "42P07"},
    Pair{"there is already", "42P07"},
    Pair{"has no column named", "42703"},
    Pair{"misuse of aggregate", "42803"},
    Pair{"cannot start a transaction within a transaction", "25001"},
    Pair{"no transaction is active", "25P01"},
    Pair{"not authorized", "42501"},
    Pair{"integer overflow", "22003"},
    Pair{"LIKE pattern must not end", "22025"},
    Pair{"invalid escape string", "22025"},
    Pair{"too complex", "54000"},
    Pair{"field position must", "22023"},
    Pair{"format() type specifier", "22023"},
    Pair{"too few arguments for format()", "22023"},
    Pair{"null values cannot be formatted", "22004"},
    Pair{"negative substring length", "22011"},
    Pair{"more than one row", "21000"},
    Pair{"cannot take square root", "2201F"},
    Pair{"cannot take logarithm", "2201E"},
    Pair{"LIMIT must not be negative", "2201W"},
    Pair{"OFFSET must not be negative", "2201X"},
    Pair{"step size cannot equal zero", "22023"},
    Pair{"requested length too large", "54000"},
    Pair{"invalid value for parameter", "22023"},
    Pair{"malformed JSON", "22P02"},
    Pair{"invalid byte sequence", kNotUtf8},
    Pair{"invalid input syntax", "22P02"},
    Pair{"malformed array literal", "22P02"},
    Pair{"cannot delete from", "22023"},
    Pair{"cannot extract", "22023"},
    Pair{"cannot set path", "22023"},
    Pair{"cannot get array length", "22023"},
    Pair{"not allowed for object key", "22023"},
    Pair{"even number of elements", "22023"},
    Pair{"operator does not exist", "42883"},
    Pair{"invalid regular expression", "2201B"},
    Pair{"field value out of range", "22008"},
    Pair{"out of range", "22003"},
    Pair{"reached maximum value of", "2200H"},
    Pair{"division by zero", "22012"},
    Pair{"unrecognized configuration parameter", "42704"},
    Pair{"is not supported", "0A000"},
};

// As PostgreSQL says it, for who looks at the text: column "a" does not exist, column t.a does not
// exist, relation "t" does not exist.
std::string MessageOf(std::string_view message) {
  constexpr std::array kMissing = {Pair{"no such column: ", "column "},
                                   Pair{"no such table: ", "relation "}};
  for (const auto& [sqlites, what] : kMissing) {
    if (!message.starts_with(sqlites)) continue;
    std::string_view name = message.substr(sqlites.size());
    // Newer SQLite quotes a name that the statement quoted, and adds advice.
    constexpr std::string_view kAdvice = "\" - should this be a string literal in single-quotes?";
    if (name.ends_with(kAdvice)) name = name.substr(1, name.size() - kAdvice.size() - 1);
    if (name.starts_with("main.")) name.remove_prefix(5);
    const char* const quote = name.find('.') == std::string_view::npos ? "\"" : "";
    return absl::StrCat(std::string(what), quote, std::string(name), quote, " does not exist");
  }
  return std::string(message);
}

std::string_view OfStatement(std::string_view message) {
  message = message.substr(0, message.find(": \""));  // the client's own value follows
  for (const auto& [text, state] : kOfText) {
    if (message.find(text) != std::string_view::npos) return state;
  }
  return kSyntaxError;
}

std::string_view OfConstraint(int result) {
  switch (result) {
    case SQLITE_CONSTRAINT_UNIQUE:
    case SQLITE_CONSTRAINT_PRIMARYKEY:
    case SQLITE_CONSTRAINT_ROWID:
      return "23505";
    case SQLITE_CONSTRAINT_NOTNULL:
      return "23502";
    case SQLITE_CONSTRAINT_FOREIGNKEY:
      return "23503";
    case SQLITE_CONSTRAINT_CHECK:
      return "23514";
    case SQLITE_CONSTRAINT_DATATYPE:
      return "42804";
    default:
      return "23000";
  }
}

std::string_view OfResult(int result, std::string_view message) {
  switch (result & 0xff) {
    case SQLITE_CONSTRAINT:
      return OfConstraint(result);
    case SQLITE_BUSY:
      return kSerializationFailure;
    case SQLITE_LOCKED:
      return "55006";
    case SQLITE_NOMEM:
      return "53200";
    case SQLITE_READONLY:
      return kReadOnlyTransaction;
    case SQLITE_INTERRUPT:
      return kQueryCanceled;
    case SQLITE_IOERR:
      return kIoError;
    case SQLITE_CORRUPT:
    case SQLITE_NOTADB:
      return "XX001";
    case SQLITE_FULL:
      return "53100";
    case SQLITE_TOOBIG:
      return kTooLarge;
    case SQLITE_MISMATCH:
      return "42804";
    case SQLITE_RANGE:
      return "08P01";
    case SQLITE_AUTH:
      return "42501";
    case SQLITE_ERROR:
      return OfStatement(message);
    default:
      return kInternalError;
  }
}

// What no commit's fate hangs on.
std::string_view OfCode(absl::StatusCode code) {
  switch (code) {
    case absl::StatusCode::kInvalidArgument:
    case absl::StatusCode::kOutOfRange:
      return kBadValue;
    case absl::StatusCode::kAlreadyExists:
      return kDuplicateDatabase;
    case absl::StatusCode::kNotFound:
      return kUnknownDatabase;
    case absl::StatusCode::kFailedPrecondition:
      return kActiveTransaction;
    case absl::StatusCode::kDataLoss:
      return "XX001";
    case absl::StatusCode::kResourceExhausted:
      return kTooLarge;
    case absl::StatusCode::kUnimplemented:
      return kFeatureNotSupported;
    default:
      return kIoError;
  }
}

}  // namespace

Report ReportOf(const absl::Status& status) {
  Report report;
  report.message = std::string(status.message());
  switch (UserErrorOf(status)) {
    case UserError::kRetry:
      report.sqlstate = kSerializationFailure;
      report.hint = "nothing happened; run the transaction again";
      break;
    case UserError::kReadOnly:
      report.sqlstate = kReadOnlyTransaction;
      report.hint = "hexad status";
      break;
    case UserError::kCommitUnknown:
      report.sqlstate = kResolutionUnknown;
      break;
    case UserError::kFenced:
      report.severity = "FATAL";
      report.sqlstate = "57P01";
      report.hint = "another writer has the volume; connect to it";
      break;
    case UserError::kNone:
      report.sqlstate = status.GetPayload(kDiskSpacePayload) ? "53100" : OfCode(status.code());
      break;
  }
  return report;
}

Report ReportOfValue(const absl::Status& bound, std::string_view otherwise) {
  std::string message(bound.message());
  const std::string_view told = OfStatement(message);
  return {.sqlstate = told == kSyntaxError ? otherwise : told, .message = std::move(message)};
}

Report TooMuchChanged() {
  return {.sqlstate = kTooLarge,
          .message = "the transaction changes too many pages: they are in memory until it commits",
          .hint = "commit in smaller parts"};
}

Report TookTooLong() {
  return {.sqlstate = kQueryCanceled, .message = "canceling statement due to statement timeout"};
}

Report ReportOf(int result, std::string_view message, const absl::Status& trouble) {
  const bool of_the_volume = (result & 0xff) == SQLITE_IOERR && !trouble.ok();
  if (of_the_volume) return ReportOf(trouble);
  Report report;
  const size_t hint = std::min(message.find(kHint), message.size());
  if (hint < message.size()) report.hint = std::string(message.substr(hint + kHint.size()));
  message = message.substr(0, hint);
  report.sqlstate = OfResult(result, message);
  report.message = MessageOf(message);
  if (result == SQLITE_BUSY_SNAPSHOT) {
    report.message = "could not serialize access due to concurrent update";
    report.hint = "what this transaction has read was changed; run it again";
  }
  if (result == SQLITE_SCHEMA) {
    report.sqlstate = kFeatureNotSupported;
    report.message = "cached plan must not change result type";
    report.hint = "the table was changed: prepare the statement again";
    report.routine = "RevalidateCachedQuery";
  }
  return report;
}

}  // namespace hexad::compute::sql
