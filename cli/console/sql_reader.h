// A connection to the SQL endpoint that never waits longer than it is told to: a paused compute
// takes connections, and says nothing on them.
#pragma once

#include <libpq-fe.h>

#include <chrono>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace hexad::console {

// What a query found, as text.
struct Found {
  std::vector<std::string> columns;
  std::vector<std::vector<std::optional<std::string>>> rows;
  bool more = false;  // rows than were asked for
};

class SqlReader {
 public:
  using Deadline = std::chrono::steady_clock::time_point;

  struct Login {
    std::string address;
    std::string user;
    std::string database;      // at the SQL endpoint: main, or main@812 as of that LSN
    std::string options = {};  // " -c NAME=VALUE" for each setting
  };
  // For a connection through PgBouncer, which rejects the setting.
  static constexpr std::chrono::milliseconds kNoStatementTimeout{0};
  // The server itself cancels a statement that takes longer than `longest`.
  static absl::StatusOr<SqlReader> Connect(const Login& login, std::chrono::milliseconds longest,
                                           Deadline deadline);

  // At most `most` rows. After an error, and if there are more, the connection is of no use any
  // more.
  absl::StatusOr<Found> Ask(const std::string& query, size_t most, Deadline deadline);

 private:
  struct FreeConnection {
    void operator()(PGconn* connection) const { PQfinish(connection); }
  };
  using Connection = std::unique_ptr<PGconn, FreeConnection>;
  explicit SqlReader(Connection connection) : connection_(std::move(connection)) {}

  Connection connection_;
};

}  // namespace hexad::console
