// Asks a volume's mount to make its buffered writes durable, so that a clone or snapshot contains them.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "control/cluster.h"
#include "control/time_travel.h"

namespace hexad::servers {

// UNAVAILABLE if the mount is known to hang, or has no write quorum.
absl::StatusOr<control::MountFlush> FlushMount(const control::Cluster& cluster,
                                               const std::string& volume);

}  // namespace hexad::servers
