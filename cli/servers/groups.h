// What the subcommands do if their volume is a group of Redis shards (docs/guides/shards.md).
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "cli/branches/branch_flags.h"
#include "cli/session.h"
#include "launcher/servers/shards/shard_group.h"

namespace hexad::cli {

using VolumeCommand = std::function<absl::Status(const std::string& volume)>;
// From the last shard to the first. Their JSON objects become the list `shards`.
absl::Status ForEachShard(const Session& session, const control::ShardSpec& group,
                          const VolumeCommand& command);
// Runs the command for an ordinary volume, or for each shard of a group, even if one fails. Refuses a single shard.
absl::Status ForVolumeOrGroup(const Session& session, const std::string& name,
                              const VolumeCommand& command);

// Creates the group if needed. `count` is 0 unless it was given.
absl::Status RunGroupServer(const Session& session, launcher::Launcher& launcher,
                            const servers::ServerRequest& request, int count);

// The state that a backtrack or clone of a group selects.
struct GroupTarget {
  std::string text;  // a time, or LSN/LSN/...
  int64_t typed_us = 0;
  bool dry_run = false;
};
bool IsLsnList(const std::string& text);
absl::StatusOr<launcher::Lsns> LocateInGroup(const launcher::Launcher& launcher,
                                             const control::ShardSpec& group,
                                             const GroupTarget& target);
absl::Status RunGroupBacktrack(const Session& session, launcher::Launcher& launcher,
                               const control::ShardSpec& group, const GroupTarget& target);
absl::Status RunGroupClone(const Session& session, const v1::CloneVolumeRequest& names,
                           const BranchFlags& flags, const GroupTarget& target);

}  // namespace hexad::cli
