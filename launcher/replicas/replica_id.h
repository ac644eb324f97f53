// Names and paths of the read replicas of a local database server.
#pragma once

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "launcher/cluster_dir.h"
#include "servers/replicas/replica_report.h"

namespace hexad::launcher {

struct ReplicaId {
  std::string volume;
  int index = 0;  // from 1

  std::string name() const { return servers::ReplicaName(volume, index); }
  std::string supervisor() const;  // its process name
};

// Those that have had a supervisor and were not removed, whatever the spec says.
std::vector<ReplicaId> KnownReplicas(const ClusterDir& dir, const std::string& volume);
std::string ReplicaLockFile(const ClusterDir& dir, const ReplicaId& replica);
std::string ReplicaReportFile(const ClusterDir& dir, const ReplicaId& replica);
// Deletes its overlays and its report. REQUIRES: its server does not run.
absl::Status RemoveReplicaState(const ClusterDir& dir, const ReplicaId& replica);

}  // namespace hexad::launcher
