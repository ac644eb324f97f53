// The commands for a Redis Cluster whose shards are volumes, at any site (docs/guides/shards.md).
// A group is the spec of its first shard (FindGroup), which is created last and dropped last.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "launcher/servers/branches.h"
#include "servers/core/deletion_guards.h"

namespace hexad::launcher {

using Lsns = std::vector<uint64_t>;  // one for each shard

// False if the shard's name has gone to another volume, as it can after an interrupted drop.
absl::StatusOr<bool> IsShardOf(const Launcher& launcher, const control::ShardSpec& group,
                               const compute::VolumeEntry& volume);
absl::Status CheckIsNoShard(const Launcher& launcher, const std::string& name);
// FindGroup, which also refuses a single shard, and a group that has lost a name to another volume.
absl::StatusOr<std::optional<control::ShardSpec>> FindWholeGroup(const Launcher& launcher,
                                                                 const std::string& name);
// Refuses to start a shard during an unfinished backtrack or clone.
absl::Status CheckGroupComplete(const control::ShardSpec& group);

// Checks the name, and changes nothing.
absl::StatusOr<control::ShardSpec> PlanGroup(const Launcher& launcher, const std::string& name,
                                             int count);
// Refuses any volume with the name of a shard.
absl::Status CheckShardNamesFree(const Launcher& launcher, const control::ShardSpec& group);
// Calls `make_volume` for each shard that an interrupted attempt has not finished. The servers are stopped.
absl::Status AssembleGroup(Launcher& launcher, const control::ShardSpec& group,
                           absl::FunctionRef<absl::Status(int index)> make_volume);
// The `restored_at` of the shards that an interrupted attempt has finished. It is empty if each
// has got its own newest commit.
std::optional<std::string> InterruptedRestoreOf(const Launcher& launcher,
                                                const control::ShardSpec& group);
// With empty volumes.
absl::Status CreateGroup(Launcher& launcher, const control::ShardSpec& group);

// Applies the request to each shard, and returns once they know each other. A port is the first of a row.
absl::StatusOr<std::vector<servers::RunningServer>> ServeGroup(
    Launcher& launcher, const control::ShardSpec& group, const servers::ServerRequest& request);
absl::Status StopGroup(Launcher& launcher, const control::ShardSpec& group);

// These record their LSNs first, so that they can be repeated, and leave the servers stopped.
absl::Status RewindGroup(Launcher& launcher, control::ShardSpec group, const Lsns& targets,
                         absl::FunctionRef<absl::Status()> rewind);
// It returns the LSNs that undo it.
absl::StatusOr<Lsns> BacktrackGroup(Launcher& launcher, const control::ShardSpec& group,
                                    const Lsns& targets);
struct GroupCloneOptions {
  std::string snapshot;  // of the parent, which has the LSNs; may be empty
  servers::GuardOverrides overrides;
  bool dry_run = false;
};
// Replaces any data of `clone`, which has the LSNs. With `dry_run`, it only refuses what it would refuse otherwise.
absl::Status CloneGroup(Launcher& launcher, const control::ShardSpec& parent,
                        const control::ShardSpec& clone, const GroupCloneOptions& options);

}  // namespace hexad::launcher
