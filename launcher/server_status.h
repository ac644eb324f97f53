// Gathers what this machine knows about a database server, for AssessServer and for status.
#pragma once

#include "control/status/picture.h"
#include "launcher/cluster_dir.h"
#include "launcher/server_files.h"
#include "servers/core/assess_server.h"

namespace hexad::launcher {

servers::ServerView LocalViewOf(const ClusterDir& dir, const servers::SavedServer& server);

// Does nothing if the volume has no server. `endpoint_is_silent` starts as false for each look at the
// cluster, so that a hung endpoint costs only one timeout.
void AddServerStatus(const ClusterDir& dir, control::VolumePicture& volume,
                     bool& endpoint_is_silent);

}  // namespace hexad::launcher
