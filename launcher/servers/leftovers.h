// Removes what earlier volumes have left under a name, at any site (docs/internals/forks.md, "Volume ids").
//
// A drop frees the name first, so it can be killed, or overtaken by a new volume, before it has removed
// the rest. Therefore each record names its volume, and whoever creates a volume cleans its name too.
// Removing the settings first was rejected: a drop that fails would leave data without password or mask.
//
// These can be repeated, and run one at a time for each name and cluster directory.
// REQUIRES: the caller does not hold the lock of a local cluster.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "compute/engine.h"
#include "control/jobs/job.h"
#include "launcher/launcher.h"
#include "servers/commands/server_request.h"

namespace hexad::launcher {

// Whether a server without a volume stays, for an unfinished clone or reset.
using AwaitsVolume = std::function<bool(const control::ServerSpec&)>;
inline bool AwaitsNothing(const control::ServerSpec& /*spec*/) { return false; }

// Stops and removes a server that is not the volume's, with its scripts and secrets. Returns the id under
// which the name's settings are stored from now on; 0 if it has neither a volume nor a server.
absl::StatusOr<compute::VolumeId> ForgetEarlierServer(
    Launcher& launcher, const std::string& name,
    const AwaitsVolume& awaits = servers::AwaitsItsClone);

// Call it before a volume may be created. If the name is free, it also removes its jobs and its list of
// DynamoDB backups.
absl::StatusOr<compute::VolumeId> PrepareName(Launcher& launcher, const std::string& name,
                                              const AwaitsVolume& awaits);
// For a volume that is no clone. It first waits for a clone or reset of that name, whose settings it would
// otherwise remove. REQUIRES: the caller does not hold LockBranch.
absl::Status PrepareName(Launcher& launcher, const std::string& name);

// For an undrop: if `clone` was a DynamoDB backup of a dropped volume, `volume` lists it from now on.
absl::Status RelistTableBackup(const Launcher& launcher, const std::string& clone,
                               const std::string& volume);

struct RemovedLeftovers {
  std::vector<control::JobKind> jobs = {};
  std::vector<std::string> table_backups = {};  // these volumes stay
};
// Also deletes a backup's saved credentials. `dropped` is the volume or unfinished clone that the command
// found, or 0.
using BeforeJobStops = std::function<void(const control::JobSpec&)>;
absl::StatusOr<RemovedLeftovers> CleanUpAfterDrop(Launcher& launcher, const std::string& name,
                                                  compute::VolumeId dropped,
                                                  const BeforeJobStops& before_stop);

}  // namespace hexad::launcher
