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
#include "servers/core/drop_fate.h"

namespace hexad::launcher {

inline constexpr int64_t kDroppedLifetimeMs = int64_t{24} * 3'600'000;

struct DropOutcome {
  servers::DropFate fate = servers::DropFate::kDeleted;
  std::string why_not_kept = {};
};
// Of a drop without --purge.
absl::StatusOr<DropOutcome> ForeseeDrop(const Launcher& launcher,
                                        const compute::VolumeEntry& volume);

// Call it before the drop, when the volume has no writer but the caller. `vdl` is its VDL, if known.
// All shards of a group get the same `time_ms`.
absl::StatusOr<compute::SnapshotInfo> KeepForUndrop(Launcher& launcher,
                                                    const compute::VolumeEntry& volume, Lsn vdl,
                                                    int64_t time_ms);

// The dropped or lost volumes with this name, or the shards of that group, newest first: the registers of
// their control::LastStates. With `id`, only that volume or its group.
absl::StatusOr<std::vector<compute::VolumeEntry>> FindDropped(const Launcher& launcher,
                                                              const std::string& name,
                                                              const std::string& id = "");
// Deletes the snapshots of a volume that no longer exists.
enum class NamedSnapshots : uint8_t { kStay, kGo };
absl::Status Purge(Launcher& launcher, compute::VolumeId id, NamedSnapshots named);

// `dropped` is one of FindDropped. `name` is the volume's new name, or its group's. Returns the request that
// starts its server, if it had one. It can be repeated until FinishUndrop. REQUIRES: LockBranch.
absl::StatusOr<std::optional<servers::ServerRequest>> Undrop(Launcher& launcher,
                                                             const compute::VolumeEntry& dropped,
                                                             const std::string& name);
// A step of Undrop: makes the volume's snapshots, clones and DynamoDB backups those of `name`.
absl::Status RenameOwner(const Launcher& launcher, compute::VolumeId owner,
                         const std::string& name);
absl::Status FinishUndrop(Launcher& launcher, const compute::VolumeEntry& dropped);

}  // namespace hexad::launcher
