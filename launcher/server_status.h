// A database server's state and problems, for status and doctor.
#pragma once

#include "control/status/picture.h"
#include "launcher/cluster_dir.h"

namespace hexad::launcher {

bool RunsUnderLease(pid_t mount);

// Does nothing if the volume has no server.
void AddServerStatus(const ClusterDir& dir, control::VolumePicture& volume);

}  // namespace hexad::launcher
