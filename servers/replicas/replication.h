// What one run of a replica asks of its primary and of its own server, in the engine's protocol.
// Every call returns within a few kReplicationTimeout, and reconnects if it must. Not thread-safe.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "process/wait.h"
#include "servers/engines/serve_script.h"
#include "servers/replicas/replica_core.h"

namespace hexad::servers {

inline constexpr process::Millis kReplicationTimeout{1'500};

// The primary itself, not its endpoint: these connections must not keep it from pausing.
struct PrimaryAccess {
  std::string host = "127.0.0.1";
  int port = 0;
  // Of an administrator. Empty: postgres, or Redis's default user with the option requirepass.
  std::string user = {};
  std::string password = {};
  std::string login_help = {};  // what to do if the primary rejects that login
  std::string authority = {};   // the path of ca.crt, if the server requires TLS

  std::string database = "postgres";  // of a PostgresSession
};

struct ReplicationOptions {
  std::string volume;
  int index = 0;      // of the replica, from 1
  char letter = 'a';  // 'a' or 'b', to tell a run from its successor
  bool alone = true;  // the replica has no other run
  int port = 0;       // of the replica's server, on loopback
  PrimaryAccess primary = {};
  std::vector<std::string> server_options = {};  // the primary's, secrets included
};

struct PrimaryState {
  LogPosition position = {};
  RunDefect defect = RunDefect::kNone;
  bool streams = false;  // to this run, which has received all that was there when it connected
};

struct StandbyState {
  bool is_ready = false;  // for clients; otherwise the position is unknown
  LogPosition position = {};
  RunDefect defect = RunDefect::kNone;
};

class Replication {
 public:
  virtual ~Replication() = default;

  // Makes the primary ready for the run, and returns the recipe's input except for the port. Nothing:
  // call it again. FAILED_PRECONDITION if the user has to change something.
  virtual absl::StatusOr<std::optional<ReplicaSource>> Prepare() = 0;
  virtual absl::StatusOr<PrimaryState> AskPrimary() = 0;
  virtual absl::StatusOr<StandbyState> AskStandby() = 0;
  // A position that the standby will reach, after all log that the primary has generated so far.
  virtual absl::StatusOr<LogPosition> Barrier() = 0;
  // Undoes Prepare.
  virtual absl::Status Release() = 0;
};

std::unique_ptr<Replication> ReplicatePostgres(ReplicationOptions options);
std::unique_ptr<Replication> ReplicateRedis(ReplicationOptions options);

// `options.primary`, with the password of the option requirepass unless it has one.
PrimaryAccess WithRedisPassword(const ReplicationOptions& options);

// Drops the slots of a PostgreSQL's replicas above `count`, which may have been unable to do so.
absl::Status DropSurplusSlots(const PrimaryAccess& primary, int count);
absl::Status DropSlotsOfReplica(const PrimaryAccess& primary, int index);

}  // namespace hexad::servers
