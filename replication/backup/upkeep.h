// Snapshots and expiry: all that deletes from a series. None of it needs a cluster.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "replication/backup/series_reader.h"
#include "replication/core/expiry.h"

namespace hexad::backup {

// Names the last commit at or before `lsn`, which then never expires. ALREADY_EXISTS; INVALID_ARGUMENT
// for a name that no volume could have; FAILED_PRECONDITION if the series cannot restore that commit.
// It lists the whole series, because the saved catalog may name objects that are gone.
absl::StatusOr<SnapshotName> CreateSnapshot(const SeriesReader& series, const std::string& name,
                                            Lsn lsn, CommitTime now = {});
// When it was made. If that was not recorded, the time of its commit, which can be much earlier.
absl::StatusOr<CommitTime> CreationTimeOf(const SeriesReader& series, const SnapshotName& snapshot);
// NOT_FOUND. Its data goes with the next expiry.
absl::Status ForgetSnapshot(const SeriesReader& series, const std::string& name);

struct ExpiryCounts {
  uint64_t images = 0;
  uint64_t log_objects = 0;
  uint64_t chunks = 0;
};
// One pass: deletes what is outside the window, once `delay` allows it. It can be interrupted at any
// point. `now` is the steady clock. With `dry_run` it only counts.
absl::StatusOr<ExpiryCounts> Expire(const SeriesReader& series, Duration keep, DeletionDelay& delay,
                                    Instant now, bool dry_run = false);

// The two halves of Expire.
struct Deletions {
  std::vector<ImageName> images;
  std::vector<LogName> log;
  std::vector<ChunkName> chunks;

  ExpiryCounts counts() const { return {images.size(), log.size(), chunks.size()}; }
};
Deletions FindDue(const Inventory& inventory, Expired expired, DeletionDelay& delay, Instant now);
// It reads each merged log object before it deletes its parts. If that fails, it keeps those, deletes
// the rest, and returns the error. It also lists the end of the log again, and keeps what a new
// backtrack needs. If that listing fails, it deletes nothing, unless the store does not support it.
absl::StatusOr<ExpiryCounts> Delete(const SeriesReader& series, const Inventory& inventory,
                                    Deletions due);

// Deletes all of a series, its snapshots too. REQUIRES: no backup writes it.
absl::StatusOr<ExpiryCounts> DeleteSeries(const SeriesReader& series, bool dry_run = false);

}  // namespace hexad::backup
