// What commands and supervisors share about the read replicas of a local database server
// (docs/reference/formats.md), and their status.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "control/status/picture.h"
#include "launcher/replicas/replica_id.h"
#include "launcher/replicas/replica_report.h"
#include "launcher/server_files.h"

namespace hexad::launcher {

// Nothing unless the volume's server is meant to have that replica.
std::optional<ReplicaId> FindReplica(const ClusterDir& dir, const std::string& name);

absl::Status SaveReplicaReport(const ClusterDir& dir, const ReplicaId& replica,
                               const ReplicaReport& report);
// Nothing unless the supervisor that wrote it still runs or is paused.
std::optional<ReplicaReport> LoadReplicaReport(const ClusterDir& dir, const ReplicaId& replica);

// Without a current report, the replica is down and has no figures.
control::ReplicaStatus StatusOfReplica(const ReplicaId& replica,
                                       const std::optional<ReplicaReport>& report);
// Fills `replicas` and `reader_address`. REQUIRES: AddServerStatus has filled the rest.
void AddReplicaStatus(const ClusterDir& dir, control::VolumePicture& volume);

}  // namespace hexad::launcher
