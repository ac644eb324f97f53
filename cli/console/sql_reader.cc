#include "cli/console/sql_reader.h"

#include <poll.h>

#include <array>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "launcher/machine/ports.h"
#include "process/messages/explain.h"

namespace hexad::console {
namespace {

using process::Failed;

struct FreeResult {
  void operator()(PGresult* result) const { PQclear(result); }
};
using Result = std::unique_ptr<PGresult, FreeResult>;

absl::Status Silent() {
  return Failed(absl::StatusCode::kDeadlineExceeded,
                {"the query was not answered in time", "", process::Command({"status"})});
}

absl::Status Refused(const PGresult* result) {
  const auto field = [&](int which) {
    const char* text = PQresultErrorField(result, which);
    return std::string(absl::StripAsciiWhitespace(text == nullptr ? "" : text));
  };
  return Failed(
      absl::StatusCode::kAborted,
      {field(PG_DIAG_MESSAGE_PRIMARY), field(PG_DIAG_MESSAGE_DETAIL), field(PG_DIAG_MESSAGE_HINT)});
}

absl::Status Lost(const PGconn* connection) {
  return Failed(absl::StatusCode::kUnavailable,
                {"there is no SQL for now",
                 std::string(absl::StripAsciiWhitespace(PQerrorMessage(connection))),
                 process::Command({"status"})});
}

// False: the deadline has passed.
bool WaitFor(const PGconn* connection, short events, SqlReader::Deadline deadline) {
  const auto left =
      std::chrono::ceil<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
  pollfd socket{PQsocket(connection), events, 0};
  return left.count() > 0 && poll(&socket, 1, static_cast<int>(left.count())) > 0;
}

void Add(const PGresult* result, Found& found) {
  const int columns = PQnfields(result);
  for (int i = static_cast<int>(found.columns.size()); i < columns; ++i)
    found.columns.emplace_back(PQfname(result, i));
  for (int row = 0; row < PQntuples(result); ++row) {
    auto& values = found.rows.emplace_back();
    for (int i = 0; i < columns; ++i) {
      const bool null = PQgetisnull(result, row, i) != 0;
      values.push_back(null ? std::nullopt
                            : std::optional<std::string>(PQgetvalue(result, row, i)));
    }
  }
}

}  // namespace

absl::StatusOr<SqlReader> SqlReader::Connect(const Login& login, std::chrono::milliseconds longest,
                                             Deadline deadline) {
  const auto endpoint = launcher::ParseAddress(login.address);
  if (!endpoint.has_value()) return Silent();
  const std::string port = absl::StrCat(endpoint->port);
  const std::string options =
      longest == kNoStatementTimeout
          ? login.options
          : absl::StrCat("-c statement_timeout=", longest.count(), login.options);
  const std::array<const char*, 7> names{"hostaddr", "port",    "user", "dbname",
                                         "sslmode",  "options", nullptr};
  const std::array<const char*, 7> values{
      endpoint->host.c_str(), port.c_str(), login.user.c_str(), login.database.c_str(), "disable",
      options.c_str(),        nullptr};
  Connection connection(PQconnectStartParams(names.data(), values.data(), /*expand_dbname=*/0));
  for (auto next = PGRES_POLLING_WRITING; next != PGRES_POLLING_OK;
       next = PQconnectPoll(connection.get())) {
    if (next == PGRES_POLLING_FAILED || PQstatus(connection.get()) == CONNECTION_BAD) {
      return Lost(connection.get());
    }
    const short events = next == PGRES_POLLING_READING ? POLLIN : POLLOUT;
    if (!WaitFor(connection.get(), events, deadline)) return Silent();
  }
  // libpq would print a restarting server's warnings to the terminal.
  PQsetNoticeProcessor(connection.get(), [](void*, const char*) {}, nullptr);
  return SqlReader(std::move(connection));
}

absl::StatusOr<Found> SqlReader::Ask(const std::string& query, size_t most, Deadline deadline) {
  PGconn* const connection = connection_.get();
  if (PQsendQuery(connection, query.c_str()) != 1 || PQsetSingleRowMode(connection) != 1) {
    return Lost(connection);
  }
  Found found;
  while (true) {
    while (PQisBusy(connection) != 0) {
      if (!WaitFor(connection, POLLIN, deadline)) return Silent();
      if (PQconsumeInput(connection) != 1) return Lost(connection);
    }
    const Result result(PQgetResult(connection));
    if (result == nullptr) return found;
    const ExecStatusType status = PQresultStatus(result.get());
    if (status == PGRES_COMMAND_OK) continue;
    if (status != PGRES_SINGLE_TUPLE && status != PGRES_TUPLES_OK) return Refused(result.get());
    found.more = status == PGRES_SINGLE_TUPLE && found.rows.size() == most;
    if (found.more) return found;
    Add(result.get(), found);
  }
}

}  // namespace hexad::console
