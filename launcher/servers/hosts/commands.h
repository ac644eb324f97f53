// The commands of servers.h for a cluster on hosts. Each changes the server's register, and waits for
// the candidates.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "launcher/launcher.h"
#include "launcher/servers/servers.h"

namespace hexad::launcher {

// Registers those servers of `hexad init --serve` that have no register yet, and waits for each that
// should run.
absl::StatusOr<std::vector<RunningServer>> BringUpServers(Launcher& launcher);

// On any machine.
absl::Status CheckNoUserMount(const control::Cluster& cluster, const std::string& volume);
absl::Status CheckPathsOnHosts(const ServerRequest& request);
// If every candidate fails to start it, the previous spec is restored.
absl::StatusOr<RunningServer> ServeOnHosts(Launcher& launcher, const ServerRequest& request);
// Returns once `host` serves. The settings stay as they are.
absl::StatusOr<RunningServer> SwitchServerTo(Launcher& launcher, const std::string& engine,
                                             const std::string& volume, const std::string& host);
absl::Status StopServerOnHosts(Launcher& launcher, const std::string& engine,
                               const std::string& volume);
absl::StatusOr<std::vector<std::string>> SaveStoppedServerOnHosts(Launcher& launcher,
                                                                  const SavedServer& settings);
// Stops a server that has an endpoint, and fences any other. Waits for its successor.
absl::StatusOr<BacktrackResult> BacktrackOnHosts(Launcher& launcher, const std::string& volume,
                                                 const v1::Target& target);

}  // namespace hexad::launcher
