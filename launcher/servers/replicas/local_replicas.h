// The replicas of a local cluster's servers. local_supervisors.h starts and stops their supervisors.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "launcher/local_cluster.h"
#include "launcher/replicas/replica_files.h"

namespace hexad::launcher {

// `hexad serve VOLUME --replica N`, until it is interrupted. `detached` is as in SupervisorOptions.
absl::Status SuperviseReplica(LocalCluster& local, const ReplicaId& replica, bool detached);

// Returns how many there are, once the reader address leads to all of them. Otherwise it returns the
// reason that a supervisor reports. It needs no lock.
absl::StatusOr<int> AwaitReplicas(const LocalCluster& local, const std::string& volume);

// After the number of replicas was lowered, in case their supervisors were down.
absl::Status DropSlotsOfRemovedReplicas(const ClusterDir& dir, const servers::SavedServer& server);

// Signals the replica's server, or its mount, and returns that pid.
absl::StatusOr<pid_t> SignalReplica(const ClusterDir& dir, const ReplicaId& replica, int number);
// Wakes a paused server, replaces the supervisor too, and waits like AwaitReplicas. It takes the cluster's lock.
absl::Status RestartReplica(LocalCluster& local, const ReplicaId& replica);

}  // namespace hexad::launcher
