// The commands that operate database servers. Each changes the server's spec and waits for its
// supervisors. They take the cluster's lock themselves, and release it before they wait.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "launcher/launcher.h"
#include "launcher/servers/server_request.h"

namespace hexad::launcher {

// SiteCommands describes these. Serve also wakes a paused server.
absl::StatusOr<RunningServer> Serve(Launcher& launcher, const ServerRequest& request);
absl::Status StopServer(Launcher& launcher, const std::string& engine, const std::string& volume);
absl::StatusOr<std::vector<std::string>> SaveStoppedServer(Launcher& launcher,
                                                           const SavedServer& settings);

struct StartedServers {
  size_t count = 0;          // that were down and now serve
  ProcessNames failed = {};  // volumes
};
// Starts all that should run, in parallel. The reasons for failures become the launcher's troubles.
absl::StatusOr<StartedServers> StartServers(Launcher& launcher);
// These two leave the specs unchanged. REQUIRES: the cluster's lock.
absl::Status StartSupervisors(Launcher& launcher);
absl::Status StopServers(Launcher& launcher);

absl::StatusOr<BacktrackResult> BacktrackWithServer(Launcher& launcher, const std::string& volume,
                                                    const v1::Target& target);

}  // namespace hexad::launcher
