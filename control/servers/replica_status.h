// The status of a read replica of a database server or of the SQL endpoint.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "process/messages/problem.h"

namespace hexad::control {

struct ReplicaStatus {
  std::string name = {};  // as `logs` and `kill` take it
  std::string az = {};
  std::string state = "down";  // streaming, lagging, starting, paused, down
  std::string address = {};
  int pid = 0;
  std::optional<uint64_t> lag_us = {};
  // Of a replica on an overlay.
  std::optional<uint64_t> base_age_ms = {};
  std::optional<uint64_t> local_bytes = {};
  process::Problem problem = {};  // why it serves no reads, unless that is intended
  std::optional<uint64_t> restarts = {};
  std::optional<uint64_t> base_moves = {};
};

}  // namespace hexad::control
