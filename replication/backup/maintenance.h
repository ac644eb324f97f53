// One pass of a running backup over its series (docs/internals/replication.md). The steps are apart, so that
// the caller can act on the diagnosis before the long ones. Each can be interrupted at any point.
//
// Not thread-safe.
#pragma once

#include <cstdint>
#include <vector>

#include "absl/status/statusor.h"
#include "replication/backup/series_reader.h"
#include "replication/backup/upkeep.h"
#include "replication/core/inventory.h"

namespace hexad::backup {

class MaintenancePass {
 public:
  // Lists the series. `series` must outlive the pass. `now` is the wall clock.
  static absl::StatusOr<MaintenancePass> Begin(const SeriesReader& series, Duration keep,
                                               CommitTime now);

  const Inventory& inventory() const { return inventory_; }
  Diagnosis Diagnose(Lsn stored_to) const;
  // Reads the oldest chunk that is needed. A listing does not show that it is in cold storage.
  absl::Status CheckReadable() const;
  // For a backup that does not refresh: the saved catalog then calls no lifecycle rule safe.
  void ForgetRefreshes() { saved_.refreshed_at = CommitTime(); }
  absl::Status SaveCatalog() const;
  // `now` is the steady clock.
  absl::StatusOr<ExpiryCounts> Expire(DeletionDelay& delay, Instant now) const;
  // Stores the needed objects again that are due, and returns their number. It continues after one that
  // is damaged, and then returns DATA_LOSS, also in later passes while that one is needed.
  absl::StatusOr<uint64_t> Refresh();

 private:
  MaintenancePass(const SeriesReader& series, Inventory inventory, Duration keep, CommitTime now);

  const SeriesReader* series_;
  Inventory inventory_;
  Expired expired_;
  Catalog needed_;
  std::vector<ChunkName> needed_chunks_;  // sorted
  SavedCatalog saved_;                    // as SaveCatalog stores it
  CommitTime now_;
};

}  // namespace hexad::backup
