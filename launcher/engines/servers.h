// Database servers of a cluster: each serves the files of one volume, in a mount that only it sees
// (mounts.h), and is one of the cluster's processes under the name of that volume. The record
// remembers it: `hexad up` starts it again, on the port that it had.
//
// Whoever calls these holds the folder's lock (Launcher::Lock).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "launcher/cluster_dir.h"
#include "launcher/engines/engine.h"
#include "launcher/launcher.h"

namespace hexad::launcher {

struct ServerRequest {
  std::string engine;
  std::string volume;       // created if it does not exist
  std::optional<int> port;  // nothing: the one that it had, or a free one
  // For the server; nothing: those that it had.
  std::optional<std::vector<std::string>> options;
};

// "psql postgresql://..."
std::string ConnectCommand(const ServerRecord& server);

// Returns once it takes clients: it may have run before. One that runs with another port or other
// options is started again.
absl::StatusOr<ServerRecord> Serve(Launcher& launcher, const ServerRequest& request);

// Whoever wrote to the volume last: the segments take it for alive until it was silent for a while.
enum class LastWriter : uint8_t { kMayLive, kHasLeft };

// REQUIRES: it does not run. Returns once it takes clients.
absl::Status StartServer(Launcher& launcher, const ServerRecord& server,
                         LastWriter last = LastWriter::kMayLive);
// Clients are disconnected, and everything that was written becomes durable. A server that does not
// stop is killed, which loses nothing that it acknowledged, and says so.
absl::Status StopServer(Launcher& launcher, const ServerRecord& server);

// Stops it, and keeps its port: `hexad up` does not start it, Serve does.
absl::Status Retire(Launcher& launcher, const ServerRecord& server);

// Remembers the engine and options of the parent's server, if it has one, for a new clone: they may be
// what asks for a password. The clone has no port, and stays down, until Serve is asked for it.
absl::Status InheritServer(Launcher& launcher, const std::string& parent, const std::string& clone);
// For a volume that was dropped.
absl::Status ForgetServer(Launcher& launcher, const std::string& volume);

// Every server that is remembered and down. One that cannot be started is a trouble of the launcher,
// and keeps no other one back. Says how many were started.
absl::StatusOr<size_t> StartServers(Launcher& launcher);
absl::Status StopServers(Launcher& launcher);

}  // namespace hexad::launcher
