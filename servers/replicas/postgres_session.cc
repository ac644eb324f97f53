#include "servers/replicas/postgres_session.h"

#include <libpq-fe.h>
#include <poll.h>

#include <algorithm>
#include <array>
#include <cerrno>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "process/status_macros.h"

namespace hexad::servers {
namespace {

// The primary's defaults must neither block these statements, nor log two of them each second.
constexpr char kPostgresSessionOptions[] =
    "-c search_path=pg_catalog -c statement_timeout=0 -c synchronous_commit=local "
    "-c default_transaction_read_only=off -c default_transaction_isolation=read\\ committed "
    "-c log_statement=none -c log_min_duration_statement=-1 -c log_duration=off";

}  // namespace

void PostgresSession::Disconnect::operator()(pg_conn* connection) const { PQfinish(connection); }

absl::Status PostgresSession::Fail(absl::StatusCode code, std::string message) {
  if (message.empty()) message = PQerrorMessage(connection_.get());
  connection_.reset();
  is_busy_ = false;
  message = message.substr(0, message.find("LOCATION:"));
  std::ranges::replace(message, '\n', ' ');
  absl::RemoveExtraAsciiWhitespace(&message);
  return {code, message};
}

bool PostgresSession::AwaitSocket(int16_t events, Clock::time_point deadline) const {
  for (;;) {
    pollfd socket{.fd = PQsocket(connection_.get()), .events = events, .revents = 0};
    const auto left = std::chrono::ceil<process::Millis>(deadline - Clock::now()).count();
    const int ready = poll(&socket, 1, static_cast<int>(std::max<int64_t>(left, 0)));
    if (ready >= 0 || errno != EINTR) return ready > 0;
  }
}

absl::Status PostgresSession::Connect() {
  if (connection_ != nullptr) return absl::OkStatus();
  is_starting_ = is_full_ = false;
  const std::string port = absl::StrCat(server_.port);
  const std::array<std::array<const char*, 2>, 13> parameters = {
      {{"host", server_.host.c_str()},
       {"port", port.c_str()},
       {"user", server_.user.empty() ? "postgres" : server_.user.c_str()},
       {"password", server_.password.c_str()},
       {"dbname", server_.database.c_str()},
       {"replication", kind_ == Kind::kReplication ? "true" : "false"},
       {"application_name", "hexad-supervisor"},
       {"options", kPostgresSessionOptions},
       {"sslmode", "prefer"},
       // That needs TLS, and proves that the server knows the password.
       {"channel_binding", server_.authority.empty() ? "prefer" : "require"},
       {"gssencmode", "disable"},
       {"target_session_attrs", "any"},
       {nullptr, nullptr}}};
  std::vector<const char*> names;
  std::vector<const char*> values;
  for (const auto& [name, value] : parameters) {
    names.push_back(name);
    values.push_back(value);
  }
  connection_.reset(url_.empty()
                        ? PQconnectStartParams(names.data(), values.data(), /*expand_dbname=*/0)
                        : PQconnectStart(url_.c_str()));
  PGconn* const connection = connection_.get();
  if (PQstatus(connection) == CONNECTION_BAD) return Fail(absl::StatusCode::kUnavailable);
  PQsetNoticeProcessor(connection, [](void*, const char*) {}, nullptr);
  // libpq gives the SQLSTATE of a failed connection only in this form of its message.
  PQsetErrorVerbosity(connection, PQERRORS_VERBOSE);
  const Clock::time_point deadline = Clock::now() + kReplicationTimeout;
  for (auto step = PGRES_POLLING_WRITING; step != PGRES_POLLING_OK;) {
    if (!AwaitSocket(step == PGRES_POLLING_READING ? POLLIN : POLLOUT, deadline)) {
      return Fail(absl::StatusCode::kUnavailable, "it does not accept a connection in time");
    }
    step = PQconnectPoll(connection);
    if (step != PGRES_POLLING_FAILED) continue;
    const std::string error = PQerrorMessage(connection);
    is_starting_ = absl::StrContains(error, " 57P03:");
    is_full_ = absl::StrContains(error, " 53300:");
    // Invalid authorization, a missing database, or no privilege.
    const bool is_rejected =
        PQconnectionNeedsPassword(connection) != 0 ||
        std::ranges::any_of(std::array{" 28000:", " 28P01:", " 3D000:", " 42501:"},
                            [&](const char* state) { return absl::StrContains(error, state); });
    return Fail(is_rejected ? absl::StatusCode::kUnauthenticated : absl::StatusCode::kUnavailable);
  }
  PQsetErrorVerbosity(connection, PQERRORS_TERSE);
  return PQsetnonblocking(connection, 1) == 0 ? absl::OkStatus()
                                              : Fail(absl::StatusCode::kUnavailable);
}

// The statements are short, and the socket's buffer is empty.
absl::Status PostgresSession::Send(const std::string& sql) {
  if (is_busy_) Fail(absl::StatusCode::kCancelled).IgnoreError();  // abandons the slow statement
  RETURN_IF_ERROR(Connect());
  if (PQsendQuery(connection_.get(), sql.c_str()) == 0 || PQflush(connection_.get()) != 0) {
    return Fail(absl::StatusCode::kUnavailable);
  }
  is_busy_ = true;
  row_.clear();
  return absl::OkStatus();
}

absl::StatusOr<std::optional<PostgresSession::Row>> PostgresSession::Receive(
    Clock::time_point deadline) {
  for (;;) {
    while (PQisBusy(connection_.get()) != 0) {
      if (!AwaitSocket(POLLIN, deadline)) return std::nullopt;
      if (PQconsumeInput(connection_.get()) == 0) return Fail(absl::StatusCode::kUnavailable);
    }
    const std::unique_ptr<PGresult, decltype(&PQclear)> result(PQgetResult(connection_.get()),
                                                               PQclear);
    if (result == nullptr) break;
    const ExecStatusType status = PQresultStatus(result.get());
    if (status != PGRES_TUPLES_OK && status != PGRES_COMMAND_OK) {
      return Fail(absl::StatusCode::kAborted);
    }
    row_.clear();
    for (int i = 0; PQntuples(result.get()) > 0 && i < PQnfields(result.get()); ++i) {
      row_.emplace_back(PQgetvalue(result.get(), 0, i));
    }
  }
  is_busy_ = false;
  return row_;
}

absl::StatusOr<PostgresSession::Row> PostgresSession::Query(const std::string& sql,
                                                            size_t columns) {
  RETURN_IF_ERROR(Send(sql));
  ASSIGN_OR_RETURN(auto row, Receive(Clock::now() + timeout_));
  if (!row) return Fail(absl::StatusCode::kUnavailable, "it does not respond in time");
  if (row->size() < columns) return Fail(absl::StatusCode::kAborted, "its result is incomplete");
  return *std::move(row);
}

absl::StatusOr<bool> PostgresSession::Continue(const std::string& sql) {
  if (!is_busy_) {
    RETURN_IF_ERROR(Send(sql));
  }
  ASSIGN_OR_RETURN(const auto row, Receive(Clock::now()));
  return row.has_value();
}

std::string PostgresSession::user() const { return PQuser(connection_.get()); }

std::string PostgresSession::password() const { return PQpass(connection_.get()); }

int PostgresSession::major_version() const { return PQserverVersion(connection_.get()) / 10'000; }

}  // namespace hexad::servers
