// The undo of `volume drop`. The drop is an ordinary one, after a last snapshot that also holds the volume's
// policy and its server's settings. An undrop clones that under the volume's id, so its other snapshots are
// its own again. Keeping the timeline itself would need it to change registers, which is not atomic.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "compute/engine.h"
#include "launcher/launcher.h"
#include "servers/commands/server_request.h"

namespace hexad::launcher {

inline constexpr int64_t kDroppedLifetimeMs = int64_t{24} * 3'600'000;

// Why a drop of this volume cannot be undone; empty if it can.
absl::StatusOr<std::string> WhyNotKept(const Launcher& launcher,
                                       const compute::VolumeEntry& volume);

// Call it before the drop, when the volume has no writer but the caller. `vdl` is its VDL, if known.
// All shards of a group get the same `time_ms`.
absl::StatusOr<compute::SnapshotInfo> KeepForUndrop(Launcher& launcher,
                                                    const compute::VolumeEntry& volume, Lsn vdl,
                                                    int64_t time_ms);

// The dropped volumes with this name, or the shards of that group, newest first.
absl::StatusOr<std::vector<compute::VolumeEntry>> FindDropped(const Launcher& launcher,
                                                              const std::string& name);
// Deletes all snapshots of a volume that no longer exists.
absl::Status Purge(Launcher& launcher, compute::VolumeId id);

// `dropped` is one of FindDropped. `name` is the volume's new name, or its group's. Returns the request that
// starts its server, if it had one. It can be repeated until FinishUndrop. REQUIRES: LockBranch.
absl::StatusOr<std::optional<servers::ServerRequest>> Undrop(Launcher& launcher,
                                                             const compute::VolumeEntry& dropped,
                                                             const std::string& name);
absl::Status FinishUndrop(Launcher& launcher, const compute::VolumeEntry& dropped);

}  // namespace hexad::launcher
