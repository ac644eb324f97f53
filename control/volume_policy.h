// Reads and changes a volume's protection and expiry (compute/core/volume_policy.h).
#pragma once

#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "compute/engine.h"
#include "control/connections.h"

namespace hexad::control {

// NOT_FOUND without such a volume.
absl::StatusOr<compute::VolumeEntry> FindVolume(const Connections& cluster,
                                                const std::string& name);

// `change` may run more than once. For a volume that expires, this also counts as a use.
absl::Status ChangeVolumePolicy(const Connections& cluster, const compute::VolumeEntry& volume,
                                absl::FunctionRef<void(compute::VolumePolicy&)> change);
absl::Status ProtectVolume(const Connections& cluster, const std::string& name);
absl::Status RecordVolumeUse(const Connections& cluster, const compute::VolumeEntry& volume);

// NOT_FOUND if the spec under the volume's name is that of an earlier volume.
absl::Status CheckOwnsSettings(const Connections& cluster, const std::string& name,
                               compute::VolumeId owner);

// Cluster::Drop, but NOT_FOUND if the name has gone to another timeline.
absl::Status DropFoundVolume(const Connections& cluster, const compute::VolumeEntry& volume,
                             bool force);

// The engine refuses too, but only after a command has stopped the volume's server. So this leaves it
// to the command to report a volume that cannot be found.
absl::Status RefuseIfProtected(const Connections& cluster, const std::string& name);

}  // namespace hexad::control
