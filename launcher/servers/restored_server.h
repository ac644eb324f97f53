// Registers the database server of a volume that was restored from a backup.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "control/server_register.h"
#include "launcher/launcher.h"

namespace hexad::launcher {

// The server is stopped and has no port yet. Like a clone, it leaves out the options that refer to the
// original's archive or peers. Returns a warning for each other option that it cannot have here.
// It can be repeated.
absl::StatusOr<std::vector<std::string>> RegisterRestoredServer(
    Launcher& launcher, const std::string& volume, const control::ServerSpec& original);

}  // namespace hexad::launcher
