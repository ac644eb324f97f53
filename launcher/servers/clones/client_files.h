// A clone's ca.crt, password and pgpass, in clones/VOLUME/ of the administrator's directory.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "launcher/server_files.h"

namespace hexad::launcher {

// Returns their directory, as the user would type it.
absl::StatusOr<std::string> WriteClientFiles(const ClusterDir& dir,
                                             const servers::SavedServer& clone);
absl::Status RemoveClientFiles(const ClusterDir& dir, const std::string& volume);
// Those of branches that have expired: no command was there to remove them.
absl::Status RemoveStaleClientFiles(const ClusterDir& dir,
                                    const std::map<std::string, control::ServerSpec>& servers);

}  // namespace hexad::launcher
