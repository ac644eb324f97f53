// The arguments of the backup subcommands, and the functions that run them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "cli/session.h"
#include "quorum/base/instant.h"
#include "quorum/base/types.h"
#include "replication/store/open_archive.h"

namespace hexad::cli {

// Strings are as typed, and empty if they were not given.
struct BackupOptions {
  // Its `url` may be the name of a volume instead, which stands for the series that backs it up.
  backup::ArchiveLocation location;
  std::string volume;
  std::string series;
  std::string snapshot;
  std::string every;
  std::string keep;
  std::string at;
  std::string restore_as;
  std::string new_key_file;
  std::string delete_series;
  std::string older_than;
  std::string scratch_dir;
  std::string verify;
  std::optional<uint32_t> parallel;
  std::optional<bool> may_delete;
  std::optional<bool> refreshes;
  int shards = 0;
  std::optional<Lsn> snapshot_lsn;  // default: the newest commit
  bool each_newest = false;
  bool quick = false;
  bool dry_run = false;
  bool force = false;

  // With the options that are not in `location` itself.
  backup::ArchiveLocation TypedLocation() const;
};

// "90s", "12h" or "7d", from `least` to `most`. Anything else is a usage error that names `flag`.
absl::StatusOr<Duration> ParseBackupDuration(const std::string& flag, const std::string& text,
                                             Duration least, Duration most);
absl::StatusOr<Duration> ParseKeep(const std::string& text, const std::string& flag = "--keep");
std::string BackupDurationText(Duration duration);  // in that syntax

absl::Status RunBackupStart(const Session& session, const BackupOptions& options);
absl::Status RunBackupStop(const Session& session, const BackupOptions& options);
absl::Status RunBackupList(const Session& session, const BackupOptions& options);
absl::Status RunBackupSnapshot(const Session& session, const BackupOptions& options);
absl::Status RunBackupForget(const Session& session, const BackupOptions& options);
absl::Status RunBackupVerify(const Session& session, const BackupOptions& options);
absl::Status RunBackupExpire(const Session& session, const BackupOptions& options);
absl::Status RunBackupRekey(const Session& session, const BackupOptions& options);
absl::Status RunRestore(const Session& session, const BackupOptions& options);

}  // namespace hexad::cli
