#include "launcher/servers/pool/server_capacity.h"

#include <algorithm>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "process/status_macros.h"
#include "servers/replicas/postgres_session.h"

namespace hexad::launcher {

absl::StatusOr<int> CountFreeConnections(const PrimaryAccess& server) {
  ASSIGN_OR_RETURN(
      const auto row,
      PostgresSession(server).Query(
          "select current_setting('max_connections')::int - count(*) "
          "- current_setting('superuser_reserved_connections')::int from pg_stat_activity "
          "where backend_type = 'client backend' and pid <> pg_backend_pid()",
          1));
  int free = 0;
  if (absl::SimpleAtoi(row.front(), &free)) return free;
  return absl::InternalError("the server returned no number of connections");
}

absl::Status ServerCapacity::Step(Use use, control::Millis now,
                                  absl::FunctionRef<absl::StatusOr<int>()> count_free) {
  constexpr control::Millis kAskInterval{500};
  connections_ = use.connections;
  if (connections_ == 0) peak_ = 0;
  if (now >= ask_at_ && (use.is_refused || is_scarce() || connections_ > peak_)) {
    ask_at_ = now + kAskInterval;
    const absl::StatusOr<int> free = count_free();
    // Without a response nothing is known, and the server's supervisor reports the cause.
    if (!free.ok() && !absl::IsUnauthenticated(free.status())) return absl::OkStatus();
    peak_ = std::max(peak_, connections_);
    limit_ = connections_ + free.value_or(0);
    full_ = free.value_or(0) > 0
                ? absl::OkStatus()
                : absl::ResourceExhaustedError(absl::StrCat(
                      "clients wait, because the server accepts no further connection (",
                      free.ok() ? "too many clients" : free.status().message(),
                      "); lower --pool-size or raise max_connections"));
  }
  return use.is_refused ? full_ : absl::OkStatus();
}

}  // namespace hexad::launcher
