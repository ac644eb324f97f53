// A libpq connection on which nothing waits longer than kReplicationTimeout. It connects when needed,
// and disconnects after any failure. Not thread-safe.
//
// UNAVAILABLE: no response. UNAUTHENTICATED: the server is up, and rejected the connection.
#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "servers/replicas/replication.h"

struct pg_conn;

namespace hexad::servers {

class PostgresSession {
 public:
  enum class Kind { kSql, kReplication };
  using Row = std::vector<std::string>;  // NULL is empty

  explicit PostgresSession(PrimaryAccess server, Kind kind = Kind::kSql)
      : server_(std::move(server)), kind_(kind) {}

  // As an ordinary client, with the server's own settings and another timeout for queries.
  PostgresSession(std::string url, process::Millis timeout)
      : kind_(Kind::kSql), url_(std::move(url)), timeout_(timeout) {}

  absl::Status Connect();
  // Returns the first row, which must have that many columns. With none, there need be no row.
  absl::StatusOr<Row> Query(const std::string& sql, size_t columns);
  // For a slow statement. Returns false while it runs; then call this again, and nothing else.
  absl::StatusOr<bool> Continue(const std::string& sql);

  // The last connection was rejected because the server is starting or stopping.
  bool is_starting() const { return is_starting_; }
  bool is_full() const { return is_full_; }  // or because it has too many clients
  // REQUIRES: connected. libpq may have found the password in its environment.
  std::string user() const;
  std::string password() const;
  int major_version() const;

 private:
  using Clock = std::chrono::steady_clock;
  struct Disconnect {
    void operator()(pg_conn* connection) const;
  };

  absl::Status Send(const std::string& sql);
  absl::StatusOr<std::optional<Row>> Receive(Clock::time_point deadline);
  bool AwaitSocket(int16_t events, Clock::time_point deadline) const;
  absl::Status Fail(absl::StatusCode code, std::string message = "");

  const PrimaryAccess server_;
  const Kind kind_;
  const std::string url_;  // empty: `server_` applies
  const process::Millis timeout_ = kReplicationTimeout;
  std::unique_ptr<pg_conn, Disconnect> connection_;
  bool is_busy_ = false;
  bool is_starting_ = false;
  bool is_full_ = false;
  Row row_;
};

}  // namespace hexad::servers
