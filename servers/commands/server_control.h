// The port of the commands for database servers: how one command reaches one volume's spec and
// supervisors. A local cluster, a cluster on hosts and the tests' cluster in memory implement it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "servers/commands/server_request.h"
#include "servers/core/assess_server.h"

namespace hexad::servers {

struct ServerPlan {
  SavedServer current;  // a stopped one if the volume has no server
  SavedServer next;     // with the generation of `current`
  bool is_backing_off = false;
};

struct ObservedServer {
  ServerView view = {};  // if a report is active, it is the first
  std::string address = {};
  std::vector<std::string> news = {};  // for the user, if this ends a wait
  // When the server was last away: the most clients that waited, and a pool's transactions that did
  // not end in time. Nothing without an endpoint.
  std::optional<uint32_t> waited = {};
  uint32_t aborted = 0;
};

// Read and Plan begin a change, and Apply ends it. Another command's change in between either waits,
// or makes Apply return ABORTED. Not thread-safe.
class ServerControl {
 public:
  virtual ~ServerControl() = default;

  // NOT_FOUND if the volume has no server.
  virtual absl::StatusOr<SavedServer> Read() = 0;
  // Adds ports and options to SpecToStart, and creates the volume. Refuses what the site cannot run.
  virtual absl::StatusOr<ServerPlan> Plan(const ServerRequest& request) = 0;
  // Has a running server check the planned options, and reload them if it can. Returns whether they
  // need no restart, or an error if they are invalid. If it stores a spec, that becomes `plan.current`.
  virtual absl::StatusOr<bool> TryOptions(const ServerRequest& request, bool restarts,
                                          ServerPlan& plan) = 0;
  // Stores a changed server as its next generation, and ensures that supervisors follow it. For a
  // stopped server, it returns once that has ended. If this process dies, they still follow.
  // `server.error` is set only when a failed start is rolled back.
  virtual absl::Status Apply(SavedServer& server, bool is_changed) = 0;
  // For a wait. If another command has replaced `server`, this shows that spec or returns ABORTED.
  virtual absl::StatusOr<ObservedServer> Observe(const SavedServer& server) = 0;
  // Reads the spec into `server`, and calls `rewrite` while the volume's data may change under it.
  // That learns whether the server was stopped for it, or has to be fenced, and returns whether the
  // data has changed. Afterwards a server that should run starts again, even if this process dies.
  virtual absl::Status Hold(SavedServer& server, absl::FunctionRef<bool(bool is_down)> rewrite) = 0;
  // Returns their number once they all take readers.
  virtual absl::StatusOr<int> AwaitReplicas(const SavedServer& server) = 0;
  // Ends the server of a volume that is gone, and deletes its spec, secrets and logs. It can be
  // repeated. ABORTED if another machine has changed the spec.
  virtual absl::Status Remove(const SavedServer& leftover) = 0;
};

}  // namespace hexad::servers
