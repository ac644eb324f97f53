// What a read replica reports about itself.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "control/servers/replica_status.h"
#include "process/machine/identity.h"
#include "process/messages/problem.h"

namespace hexad::servers {

// VOLUME.N, which no volume can be called.
inline std::string ReplicaName(const std::string& volume, int index) {
  return absl::StrCat(volume, ".", index);
}

// Times are of the machine's monotonic clock.
struct ReplicaReport {
  pid_t supervisor = 0;
  int64_t written_at_ms = 0;
  control::ReplicaState state = control::ReplicaState::kDown;
  uint64_t restarts = 0;
  process::Problem problem = {};
  int64_t failed_at_ms = 0;  // when it last became clear that waiting will not solve the problem
  // Of its server, if it has one.
  uint64_t generation = 0;
  int port = 0;
  process::ProcessIdentity process = {};
  std::optional<uint64_t> lag_us = {};  // an upper bound, at the last sample
  std::optional<int64_t> base_taken_at_ms = {};
  std::optional<uint64_t> local_bytes = {};
  uint64_t base_moves = 0;

  bool is_routed() const { return state == control::ReplicaState::kStreaming; }
  bool is_alive() const { return process::StateOf(process) != process::ProcessState::kDown; }
};

// Without a current report, the replica is down and has no figures.
control::ReplicaStatus StatusOfReplica(const std::string& name,
                                       const std::optional<ReplicaReport>& report);

}  // namespace hexad::servers
