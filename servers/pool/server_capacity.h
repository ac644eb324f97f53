// Tracks how close a pool is to its server's max_connections. PgBouncer limits only the connections
// of each database and user, so idle ones could fill the server. Not thread-safe.
#pragma once

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "servers/replicas/replication.h"

namespace hexad::servers {

// That ordinary users could still open.
absl::StatusOr<int> CountFreeConnections(const PrimaryAccess& server);

class ServerCapacity {
 public:
  struct Use {
    int connections = 0;
    bool is_refused = false;  // clients wait for a database that gets no connection
  };

  // Asks the server only if the pool has grown or is refused, so an idle server can pause. An error
  // if clients wait because the server is full.
  absl::Status Step(Use use, process::Millis now,
                    absl::FunctionRef<absl::StatusOr<int>()> count_free);
  // Then idle connections should be closed.
  bool is_scarce() const { return connections_ > 4 && connections_ > limit_ * 3 / 4; }

 private:
  int connections_ = 0;
  int peak_ = 0;     // of connections_ when the server was asked, since the pool was last empty
  int limit_ = 100;  // of connections_, given the server's other clients; at first its default
  bool is_full_ = false;
  process::Millis ask_at_{};
};

}  // namespace hexad::servers
