// The file servers/VOLUME/home, which says where a server was last seen (machine/directory_identity.h).
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "launcher/cluster_dir.h"

namespace hexad::launcher {

// Both REQUIRE: the server is saved, and the cluster is locked. RecordServerHome keeps an existing file.
absl::Status WriteServerHome(const ClusterDir& dir, const std::string& volume);
absl::Status RecordServerHome(const ClusterDir& dir, const std::string& volume);

// False without the file, which an older release did not write.
absl::StatusOr<bool> IsServerCopied(const ClusterDir& dir, const std::string& volume);

// FAILED_PRECONDITION until LeaveOriginalDirectory has run in a copy.
absl::Status CheckServerIsHome(const ClusterDir& dir, const std::string& volume);

}  // namespace hexad::launcher
