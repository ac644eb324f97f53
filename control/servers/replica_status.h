// The status of a read replica of a database server or of the SQL endpoint.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "process/messages/problem.h"

namespace hexad::control {

// kRetiring streams too, but gets no new clients, and stops when its last session ends.
enum class ReplicaState : uint8_t { kDown, kStarting, kLagging, kStreaming, kPaused, kRetiring };

inline const char* NameOf(ReplicaState state) {
  constexpr std::array kNames = {"down", "starting", "lagging", "streaming", "paused", "retiring"};
  return kNames.at(static_cast<size_t>(state));
}

struct ReplicaStatus {
  std::string name = {};  // as `logs` and `kill` take it
  std::string az = {};
  ReplicaState state = ReplicaState::kDown;
  std::string address = {};
  int pid = 0;
  std::optional<uint64_t> lag_us = {};
  // Of a replica on an overlay.
  std::optional<uint64_t> base_age_ms = {};
  std::optional<uint64_t> local_bytes = {};
  process::Problem problem = {};  // why it serves no reads, unless that is intended
  std::optional<uint64_t> restarts = {};
  std::optional<uint64_t> base_moves = {};

  bool streams() const {
    return state == ReplicaState::kStreaming || state == ReplicaState::kRetiring;
  }
};

}  // namespace hexad::control
