// The read replicas of the SQL endpoint in a local cluster: `hexad-compute --replica` processes.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "control/status/picture.h"
#include "launcher/cluster_dir.h"
#include "process/wait.h"

namespace hexad::launcher {

inline constexpr int kMaxSqlReplicas = 15;

// The record with `count` replicas, in turn over the zones. Those that it has stay as they are.
absl::StatusOr<ClusterRecord> WithSqlReplicas(ClusterRecord record, int count);

// What a replica's metrics say about the cluster's main volume.
struct SqlReplicaReport {
  bool serving = false;
  std::optional<uint64_t> lag_us = {};
};

// Nothing unless it runs in this directory, has started, and responds in time.
std::optional<SqlReplicaReport> ProbeSqlReplica(const ClusterDir& dir, const ComputeRecord& replica,
                                                process::Millis timeout);
// All at once, in the order of the record.
std::vector<std::optional<SqlReplicaReport>> ProbeSqlReplicas(const ClusterDir& dir,
                                                              process::Millis timeout);

// The address of a replica that serves.
absl::StatusOr<std::string> SqlReaderAddressOf(const ClusterDir& dir);

// Does nothing unless `volume` is the main one.
void AddSqlReplicaStatus(const ClusterDir& dir, process::Millis timeout,
                         control::VolumePicture& volume);

}  // namespace hexad::launcher
