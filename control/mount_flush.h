// Asks a volume's mount to make its buffered writes durable, so that a clone or snapshot contains them.
#pragma once

#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "control/cluster.h"
#include "quorum/base/types.h"

namespace hexad::control {

// Returns a VDL that covers every earlier write, or nothing if the volume has no mount. UNAVAILABLE if
// the mount hangs or has no write quorum.
absl::StatusOr<std::optional<Lsn>> FlushMount(const Cluster& cluster, const std::string& volume);

}  // namespace hexad::control
