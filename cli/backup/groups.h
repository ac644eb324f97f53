// Backups of a group of Redis shards, each of which has its own series (docs/guides/shards.md).
#pragma once

#include "cli/backup/options.h"
#include "cli/session.h"

namespace hexad::cli {

// Runs a subcommand once, or for each shard if its volume or archive is a group.
absl::Status ForEachSeries(const Session& session, const BackupOptions& options,
                           absl::Status (*run)(const Session&, const BackupOptions&));

absl::Status SnapshotVolumeOrGroup(const Session& session, const BackupOptions& options);
absl::Status RestoreVolumeOrGroup(const Session& session, const BackupOptions& options);

}  // namespace hexad::cli
