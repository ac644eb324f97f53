// Keeps the machine's other users from reading a cluster's data, logs and passwords.
#pragma once

#include <string>

#include "absl/status/status.h"

namespace hexad::launcher {

// Removes group and other permissions from the sensitive parts of a cluster directory, whichever
// release created them. The directory itself keeps its mode: it may contain the user's own files, and
// a command that runs as another user must reach mounts/.
absl::Status MakeClusterFilesPrivate(const std::string& directory);

}  // namespace hexad::launcher
