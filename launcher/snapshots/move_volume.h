// Gives a volume the state of a snapshot, by moving its name to a clone of that (docs/internals/forks.md,
// "Moving a name"). The move is one change of the name's register, so a command that is killed leaves the old
// state or the new, and can be repeated.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "compute/engine.h"
#include "launcher/launcher.h"
#include "servers/commands/server_request.h"
#include "servers/core/deletion_guards.h"

namespace hexad::launcher {

// Changes nothing. The volume must be an unprotected primary without readers, mirror or global tables.
absl::Status CheckMayMove(const Launcher& launcher, const std::string& volume,
                          servers::GuardOverrides overrides);

// Opens the volume for writing, which fences every other writer, and keeps new ones off while it is open.
absl::StatusOr<std::shared_ptr<compute::Volume>> FenceWriters(Launcher& launcher,
                                                              const std::string& volume);

// These first keep the last state as the snapshot `undo`. REQUIRES: LockBranch and CheckMayMove.
// It restarts the volume's server, as a backtrack does.
absl::StatusOr<servers::BacktrackResult> MoveVolume(Launcher& launcher, const std::string& volume,
                                                    const std::string& snapshot,
                                                    const std::string& undo);
// It leaves the servers stopped, and they refuse to start until all shards have moved.
absl::Status MoveGroup(Launcher& launcher, const control::ShardSpec& group,
                       const std::string& snapshot, const std::string& undo);

}  // namespace hexad::launcher
