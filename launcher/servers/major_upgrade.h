// `hexad postgres VOLUME --upgrade VERSION`, at any site. The recipe converts the data
// (servers/engines/scripts/maintenance.sh); this stops the server around that.
#pragma once

#include <cstdint>
#include <string>

#include "launcher/servers/servers.h"

namespace hexad::launcher {

struct UpgradedServer {
  servers::RunningServer server;
  uint64_t undo_lsn = 0;  // the last commit before this command, or before the one that it repeats
};

// `request` may also change settings. If the upgrade fails, the old version runs again with its own.
absl::StatusOr<UpgradedServer> UpgradeServer(Launcher& launcher, servers::ServerRequest request,
                                             const std::string& version);

}  // namespace hexad::launcher
