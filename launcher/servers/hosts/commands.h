// The commands for database servers that only a cluster on hosts has.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "launcher/launcher.h"
#include "servers/commands/server_control.h"

namespace hexad::launcher {

// Registers those servers of `hexad init --serve` that have no register yet, and waits for each that
// should run.
absl::StatusOr<std::vector<servers::RunningServer>> BringUpServers(Launcher& launcher);

// Returns once `host` serves. The settings stay as they are.
absl::StatusOr<servers::RunningServer> SwitchServerTo(Launcher& launcher, const std::string& engine,
                                                      const std::string& volume,
                                                      const std::string& host);

// Also writes a clone's files for clients. REQUIRES: `seen` has ended the wait for a start.
absl::StatusOr<servers::RunningServer> DescribeServerOnHosts(const Launcher& launcher,
                                                             const servers::ObservedServer& seen);

}  // namespace hexad::launcher
