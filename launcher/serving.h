// When a compute serves: once its volumes are open, each a database for SQL's clients.
#pragma once

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "launcher/local_cluster.h"

namespace hexad::launcher {

// Waits until the compute has opened `volumes`, and whatever else it is opening, and says meanwhile
// what it waits for. A volume with too few copies up to be read is not waited for. The error names
// those that are not open; the compute goes on trying.
absl::Status AwaitVolumes(LocalCluster& launcher, std::vector<std::string> volumes);

}  // namespace hexad::launcher
