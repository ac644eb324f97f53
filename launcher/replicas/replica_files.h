// What commands and supervisors share about the read replicas of a local database server
// (docs/reference/formats.md), and their status.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "control/status/picture.h"
#include "launcher/replicas/replica_id.h"
#include "launcher/server_files.h"

namespace hexad::launcher {

// Nothing unless the volume's server is meant to have that replica.
std::optional<ReplicaId> FindReplica(const ClusterDir& dir, const std::string& name);

// Times are of the machine's monotonic clock.
struct ReplicaReport {
  pid_t supervisor = 0;
  int64_t written_at_ms = 0;
  std::string state = {};  // as in control::ReplicaStatus
  uint64_t restarts = 0;
  process::Problem problem = {};
  int64_t failed_at_ms = 0;  // when it last became clear that waiting will not solve the problem
  // Of its server, if it has one.
  uint64_t generation = 0;
  int port = 0;
  ProcessIdentity process = {};
  std::optional<uint64_t> lag_us = {};  // an upper bound, at the last sample
  std::optional<int64_t> base_taken_at_ms = {};
  std::optional<uint64_t> local_bytes = {};
  uint64_t base_moves = 0;

  bool is_routed() const { return state == "streaming"; }
  bool is_alive() const { return StateOf(process) != ProcessState::kDown; }
};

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
