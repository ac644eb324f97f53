// Finds the series and the state that `hexad restore --at` means. A target is never rounded.
#pragma once

#include "absl/status/statusor.h"
#include "cli/backup/archive.h"
#include "replication/backup/restore.h"

namespace hexad::cli {

// The user's command with another target and series; either may be empty.
std::string RestoreCommand(const BackupOptions& options, const std::string& at,
                           const std::string& series);

// A usage error unless the text is empty, an LSN, a time or a possible snapshot name.
absl::StatusOr<backup::Target> ParseRestoreTarget(const std::string& text);

struct RestorePoint {
  ListedSeries* series = nullptr;  // in the archive
  Lsn state;
  // Of the one that FindRestorePoint returns.
  CommitTime time = {};
  uint64_t image_bytes = 0;
  uint64_t log_objects = 0;
};

// Errors name the nearest moments, or the series or states to choose from. Damaged objects leave the
// catalogs.
absl::StatusOr<RestorePoint> FindRestorePoint(OpenedArchive& archive, const backup::Target& target,
                                              const BackupOptions& options);

// Plans the restore and changes nothing. Returns the series that it would use, and prints the warnings
// about that series. Defined in restore.cc.
absl::StatusOr<backup::Catalog> CheckRestore(const Session& session, const BackupOptions& options);

// Of the newest log after `time` that cannot be restored, in any series.
std::optional<CommitTime> FindUnrestorableLog(const OpenedArchive& archive, CommitTime time);

// `cause` is about one object. Adds what the series can restore without it.
absl::Status ExplainDamage(const ListedSeries& damaged, const absl::Status& cause,
                           const BackupOptions& options);

}  // namespace hexad::cli
