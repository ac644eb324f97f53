// Runs the commands for database servers (servers/commands/commands.h) on a cluster, whether it is
// local or on hosts. They take a local cluster's lock themselves, and release it before they wait.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "launcher/launcher.h"
#include "launcher/server_files.h"
#include "servers/commands/server_request.h"

namespace hexad::launcher {

// Refuses what the engine or the site does not support.
absl::Status CheckServerRequest(const Launcher& launcher, const servers::ServerRequest& request);

// It also wakes a paused local server.
absl::StatusOr<servers::RunningServer> Serve(Launcher& launcher,
                                             const servers::ServerRequest& request);
absl::Status StopServer(Launcher& launcher, const std::string& engine, const std::string& volume);
absl::StatusOr<servers::BacktrackResult> BacktrackWithServer(Launcher& launcher,
                                                             const std::string& volume,
                                                             const v1::Target& target);

// The rest is for a local cluster.
struct StartedServers {
  size_t count = 0;          // that were down and now serve
  ProcessNames failed = {};  // volumes
};
// Starts all that should run, in parallel. The reasons for failures become the launcher's troubles.
absl::StatusOr<StartedServers> StartServers(Launcher& launcher);
// These two leave the specs unchanged. REQUIRES: the cluster's lock.
absl::Status StartSupervisors(Launcher& launcher);
absl::Status StopServers(Launcher& launcher);

}  // namespace hexad::launcher
