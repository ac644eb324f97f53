// What a volume's processes leave in the cluster's directory.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "launcher/cluster_dir.h"

namespace hexad::launcher {

// Deletes the logs, temporary files and records of a dropped volume, except those of a process that
// still runs.
absl::Status RemoveFilesOfVolume(const ClusterDir& dir, const std::string& volume);

}  // namespace hexad::launcher
