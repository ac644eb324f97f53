// Asks a volume's mount to make its buffered writes durable, so that a clone or snapshot contains them.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "control/cluster.h"
#include "control/time_travel.h"

namespace hexad::control {

// UNAVAILABLE if the mount is known to hang, or has no write quorum.
absl::StatusOr<MountFlush> FlushMount(const Cluster& cluster, const std::string& volume);

}  // namespace hexad::control
