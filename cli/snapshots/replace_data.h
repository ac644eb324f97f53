// The commands that move a name to other data: a backtrack to a snapshot, and `clone --replace`.
#pragma once

#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "cli/session.h"
#include "compute/core/snapshot_info.h"
#include "servers/core/deletion_guards.h"

namespace hexad::cli {

struct ReplaceOptions {
  bool dry_run = false;
  servers::GuardOverrides overrides = {};
};

// The snapshot that `hexad backtrack VOLUME --to TEXT` means, if any. For a group whose move was
// interrupted, it is the target of that.
absl::StatusOr<std::optional<compute::SnapshotInfo>> SnapshotToReturnTo(
    const launcher::Launcher& launcher, const std::string& volume, const std::string& text);

// The snapshot as --to takes LSNs, if its commits are still in the retention window. Otherwise empty.
absl::StatusOr<std::string> RetainedLsnsOf(const launcher::Launcher& launcher,
                                           const std::string& volume, const std::string& snapshot);

absl::Status RunBacktrackToSnapshot(const Session& session, launcher::Launcher& launcher,
                                    const std::string& volume, const compute::SnapshotInfo& target,
                                    const ReplaceOptions& options);

struct Replacement {
  std::string source;
  std::string at;  // empty: now
  std::string volume;
};
absl::Status RunReplace(const Session& session, const Replacement& replacement,
                        const ReplaceOptions& options);

}  // namespace hexad::cli
