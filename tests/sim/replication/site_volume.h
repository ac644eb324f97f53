// A volume that an actor has opened. It stands in for compute/host's VolumeHost.
#pragma once

#include <functional>
#include <memory>

#include "absl/status/statusor.h"
#include "compute/replica/core/replica.h"
#include "tests/sim/replication/connection.h"

namespace hexad::sim {

// Called before a new replication state is sent to the nodes.
using RoleObserver = std::function<void(TimelineId, const quorum::ReplicationState&)>;

absl::StatusOr<std::shared_ptr<compute::Volume>> OpenSiteVolume(const Access& access,
                                                                const compute::VolumeEntry& entry,
                                                                const compute::OpenOptions& options,
                                                                RoleObserver observer);

// Called after each step of a replica.
using ReplicaObserver = std::function<void(const compute::PagedVolume&, const replica::Replica&)>;

// REQUIRES: options.follow.
absl::StatusOr<std::shared_ptr<compute::Volume>> OpenSiteReplica(
    const Access& access, const compute::VolumeEntry& entry, const compute::OpenOptions& options,
    const replica::ReplicaOptions& replica, ReplicaObserver observer);

}  // namespace hexad::sim
