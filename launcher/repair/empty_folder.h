// Gives a node that is down an empty data folder. At its next start it has a new disk.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "launcher/launcher.h"

namespace hexad::launcher {

// Keeps the old data (see MoveStoreAside), and returns its new path;
// empty if there was no data. ClusterDir::WipeData deletes it instead. FAILED_PRECONDITION while a
// process uses the folder. Launcher::Start and Launcher::EnsureFormed then make the node join.
absl::StatusOr<std::string> SetDataAside(const Launcher& launcher, const std::string& node);

}  // namespace hexad::launcher
