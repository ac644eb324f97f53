// A database server's state and problems, for status and doctor.
#pragma once

#include "control/status/picture.h"
#include "launcher/cluster_dir.h"

namespace hexad::launcher {

bool RunsUnderLease(pid_t mount);

// Does nothing if the volume has no server. `endpoint_is_silent` starts as false for each look at the
// cluster, so that a hung endpoint costs only one timeout.
void AddServerStatus(const ClusterDir& dir, control::VolumePicture& volume,
                     bool& endpoint_is_silent);

}  // namespace hexad::launcher
