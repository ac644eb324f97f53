#include "servers/pool/server_capacity.h"

#include <algorithm>

#include "absl/strings/numbers.h"
#include "process/status_macros.h"
#include "servers/replicas/postgres_session.h"

namespace hexad::servers {

absl::StatusOr<int> CountFreeConnections(const PrimaryAccess& server) {
  PostgresSession session(server);
  const auto row = session.Query(
      "select current_setting('max_connections')::int - count(*) "
      "- current_setting('superuser_reserved_connections')::int from pg_stat_activity "
      "where backend_type = 'client backend' and pid <> pg_backend_pid()",
      1);
  if (session.is_full()) return 0;
  RETURN_IF_ERROR(row.status());
  int free = 0;
  if (absl::SimpleAtoi(row->front(), &free)) return free;
  return absl::InternalError("the server returned no number of connections");
}

absl::Status ServerCapacity::Step(Use use, process::Millis now,
                                  absl::FunctionRef<absl::StatusOr<int>()> count_free) {
  constexpr process::Millis kAskInterval{500};
  connections_ = use.connections;
  if (connections_ == 0) peak_ = 0;
  if (now >= ask_at_ && (use.is_refused || is_scarce() || connections_ > peak_)) {
    ask_at_ = now + kAskInterval;
    const absl::StatusOr<int> free = count_free();
    // Otherwise the last limit stays. The server's supervisor reports one that does not respond.
    if (free.ok()) limit_ = connections_ + *free;
    is_full_ = free.ok() && *free <= 0;
    peak_ = std::max(peak_, connections_);
  }
  if (!use.is_refused || !is_full_) return absl::OkStatus();
  return absl::ResourceExhaustedError(
      "clients wait, because the server has too many; lower --pool-size or raise max_connections");
}

}  // namespace hexad::servers
