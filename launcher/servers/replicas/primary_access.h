// How Hexad logs in to a local server, for its replicas and before a pause.
#pragma once

#include "absl/status/statusor.h"
#include "launcher/server_files.h"
#include "servers/replicas/replication.h"

namespace hexad::launcher {

// With the administrator's login that the user has given Hexad, if any.
absl::StatusOr<servers::PrimaryAccess> LocalPrimaryAccess(const ClusterDir& dir,
                                                          const servers::SavedServer& server);

}  // namespace hexad::launcher
