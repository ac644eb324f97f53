// Adds to control/time_travel.h what only a local cluster knows: its mounts, and the clones that its
// compute opens at startup.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "control/time_travel.h"
#include "launcher/launcher.h"

namespace hexad::launcher {

// Backtrack refuses a mounted volume.
absl::StatusOr<v1::BacktrackAnswer> Backtrack(Launcher& launcher, const std::string& volume,
                                              const v1::Target& target);
// control::PauseExpiry. A failure is only reported, because the backtrack may be what repairs the server.
void PauseExpiry(Launcher& launcher, const std::string& volume);
absl::Status SetRetention(Launcher& launcher, const std::string& volume,
                          const quorum::Retention& retention);

// FAILED_PRECONDITION while the cluster may run a release without snapshots and size limits.
absl::Status RequireSnapshotLevel(const Launcher& launcher, const std::string& what);
// 0: no limit. It reaches a running writer too.
absl::Status SetSizeLimit(Launcher& launcher, const std::string& volume, uint64_t bytes);

// Records the clone, unless it holds files.
absl::StatusOr<control::CloneResult> CloneVolume(Launcher& launcher,
                                                 const v1::CloneVolumeRequest& request);

// Lets the compute open it, now and at each start.
absl::Status RememberClone(Launcher& launcher, const std::string& clone);
// Closes a clone that the compute process has open, and lets the folder forget it.
absl::Status ForgetClone(Launcher& launcher, const std::string& clone);

}  // namespace hexad::launcher
