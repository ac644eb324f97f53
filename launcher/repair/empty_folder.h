// Gives a node that is down an empty data folder. At its next start it has a new disk.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "launcher/launcher.h"

namespace hexad::launcher {

// Keeps the old data beside the folder (data/n4.old, data/n4.old-2, ...), and returns that path;
// empty if there was no data. ClusterDir::WipeData deletes it instead. FAILED_PRECONDITION while a
// process uses the folder. Launcher::Start and Launcher::EnsureFormed then make the node join.
absl::StatusOr<std::string> SetDataAside(const Launcher& launcher, const std::string& node);

}  // namespace hexad::launcher
