// Refuses commands that would write a volume that is not a primary, and says what to do instead.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "compute/engine.h"
#include "control/connections.h"
#include "quorum/sets/replication.h"

namespace hexad::control {

// Works for every role, and fences nobody.
absl::StatusOr<quorum::ReplicationState> ReadReplication(compute::Cluster& engine,
                                                         const std::string& volume);

// The refusal carries quorum::kVolumeRolePayload.
absl::Status CheckPrimary(const quorum::ReplicationState& state, const std::string& volume);
// Also OK if the role cannot be read: the volume recovery that follows checks it again.
absl::Status CheckPrimary(const Connections& cluster, const std::string& volume);

bool IsRoleRefusal(const absl::Status& status);

}  // namespace hexad::control
