// The floor under a database server: what it could do at best with its log on FUSE and six nodes.
//
// One file is covered by a FUSE mount without any logic. A write is a copy into memory. A sync sends
// one boxcar of 300 bytes, whatever was written, and returns when four nodes have it. Nothing that is
// written outlives the mount, so this is for measuring only.
#pragma once

#include <string>
#include <vector>

#include "absl/status/status.h"

namespace hexad::floor {

// Serves `file`, which keeps its size, until SIGINT, SIGTERM or an unmount. Without four nodes a sync
// fails with EIO.
absl::Status ServeFloorFile(const std::vector<std::string>& addresses, const std::string& file);

}  // namespace hexad::floor
