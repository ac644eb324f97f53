// What a process's databases need to know about read replicas (docs/guides/replicas.md).
#pragma once

#include <functional>
#include <string>

#include "absl/status/status.h"
#include "compute/engine.h"

namespace hexad::compute {

struct ReplicaHooks {
  // Set on a replica: whether a statement may begin. It may wait for the volume to catch up.
  std::function<absl::Status(const Volume&)> admit = nullptr;
  // On a replica, for errors: why it refuses writes, and where they belong.
  std::string refusal = {};
  // On a writer: runs after each backtrack, before its client gets a response.
  std::function<absl::Status()> announce_backtrack = nullptr;
};

}  // namespace hexad::compute
