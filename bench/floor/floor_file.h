// The floor under a database server: what it could do at best with its log on FUSE and six nodes.
//
// One file is covered by a FUSE mount without any logic. A write is a copy into memory. A sync sends
// one boxcar of as many bytes as have changed, 1 MiB at most, and returns when four nodes have it. Nothing that is
// written outlives the mount, so this is for measuring only.
#pragma once

#include <string>
#include <vector>

#include "absl/status/status.h"

namespace hexad::floor {

// Serves `file`, which keeps its size, until SIGINT, SIGTERM or an unmount. Without four nodes a sync
// fails with EIO. `pauses_syncs`: as a volume's mount does for MariaDB (SyncPause).
absl::Status ServeFloorFile(const std::vector<std::string>& addresses, const std::string& file,
                            bool pauses_syncs);

}  // namespace hexad::floor
