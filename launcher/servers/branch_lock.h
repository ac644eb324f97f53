// Orders the commands of one cluster directory that create, reset or drop a volume.
#pragma once

#include <chrono>
#include <string>

#include "absl/status/statusor.h"
#include "launcher/local_cluster.h"
#include "process/unique_fd.h"
#include "process/wait.h"

namespace hexad::launcher {

// Held until the result is closed. Other branches are not affected. DEADLINE_EXCEEDED after `timeout`.
absl::StatusOr<process::UniqueFd> LockBranch(const LocalCluster& local, const std::string& name,
                                             process::Millis timeout = std::chrono::minutes(15));
// For leftovers.h. It may be taken while LockBranch is held, but not the other way round.
absl::StatusOr<process::UniqueFd> LockLeftovers(const LocalCluster& local, const std::string& name,
                                                process::Millis timeout);

}  // namespace hexad::launcher
