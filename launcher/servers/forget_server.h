// Removes the server of a volume that is gone, at any site. Only leftovers.h decides that.
#pragma once

#include "absl/status/status.h"
#include "launcher/launcher.h"
#include "launcher/server_files.h"

namespace hexad::launcher {

// Stops it, and deletes its spec and secrets. ABORTED if another machine has changed the spec.
absl::Status ForgetServer(Launcher& launcher, const SavedServer& leftover);

}  // namespace hexad::launcher
