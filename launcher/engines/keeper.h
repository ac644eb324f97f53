// Database servers move along with the writer. In a cluster with standbys each compute has a keeper,
// a process that ends with it. While its compute is the writer, the keeper starts a server again,
// beside that compute and on the same port, if
//
// - the server's mount was killed, alone or with its AZ; or
// - the server lies beside another compute, and the segments no longer hear its mount, because that
//   AZ hangs or is cut off. The keeper then fences and kills the mount.
//
// A server stays down if a command stopped it, or if it ended by itself.
#pragma once

#include <sys/types.h>

#include <string>

#include "absl/status/status.h"
#include "launcher/launcher.h"

namespace hexad::launcher {

// Returns when the process `pid`, which runs as `compute`, has ended, or the cluster has no standbys
// any more. Takes the folder's lock only while it starts a server.
absl::Status KeepServers(Launcher& launcher, const std::string& compute, pid_t pid);

}  // namespace hexad::launcher
