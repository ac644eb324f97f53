// Removes the server of a volume that is gone, at any site. Only leftovers.h decides that.
#pragma once

#include "absl/status/status.h"
#include "launcher/launcher.h"
#include "launcher/server_files.h"

namespace hexad::launcher {

// Stops it, and deletes its spec, secrets and logs. ABORTED if another machine has changed the spec.
absl::Status ForgetServer(Launcher& launcher, const SavedServer& leftover);

// Deletes the logs, temporary files and records that the processes of a dropped volume have left in the
// cluster's directory, except those of one that still runs. ForgetServer includes this.
absl::Status RemoveFilesOfVolume(const ClusterDir& dir, const std::string& volume);

}  // namespace hexad::launcher
