// What commands and supervisors share about the read replicas of a local database server
// (docs/reference/formats.md), and their status.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "control/status/picture.h"
#include "launcher/replicas/replica_id.h"
#include "launcher/server_files.h"
#include "servers/replicas/replica_report.h"

namespace hexad::launcher {

// Nothing unless the volume's server is meant to have that replica.
std::optional<ReplicaId> FindReplica(const ClusterDir& dir, const std::string& name);

absl::Status SaveReplicaReport(const ClusterDir& dir, const ReplicaId& replica,
                               const servers::ReplicaReport& report);
// Nothing unless the supervisor that wrote it still runs or is paused.
std::optional<servers::ReplicaReport> LoadReplicaReport(const ClusterDir& dir,
                                                        const ReplicaId& replica);

// The endpoint process writes it, and each replica's supervisor follows it. Saving nothing deletes it.
absl::Status SaveScaling(const ClusterDir& dir, const std::string& volume,
                         const std::optional<control::ReplicaScaling>& scaling);
// Nothing for a fixed number of replicas. A missing or damaged file stands for the minimum.
std::optional<control::ReplicaScaling> LoadScaling(const ClusterDir& dir,
                                                   const servers::SavedServer& server);
int WantedReplicas(const ClusterDir& dir, const servers::SavedServer& server);

// Of those that are wanted or still retiring. REQUIRES: the server is neither stopped nor paused.
std::vector<control::ReplicaStatus> LoadReplicaStatuses(const ClusterDir& dir,
                                                        const servers::SavedServer& server);

// Fills `replicas`, `replica_scaling` and `reader_address`. REQUIRES: AddServerStatus has filled the rest.
void AddReplicaStatus(const ClusterDir& dir, control::VolumePicture& volume);

}  // namespace hexad::launcher
