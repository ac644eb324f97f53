// Asks a volume's mount to make its buffered writes durable, so that a clone or snapshot contains them.
#pragma once

#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "control/cluster.h"
#include "quorum/base/types.h"

namespace hexad::control {

struct MountFlush {
  std::optional<Lsn> vdl = std::nullopt;  // covers the mount's writes; nothing if none was flushed
  std::string skipped = {};               // describes a mount that may still hold unsynced writes
};

// UNAVAILABLE if the mount is known to hang, or has no write quorum.
absl::StatusOr<MountFlush> FlushMount(const Cluster& cluster, const std::string& volume);

}  // namespace hexad::control
