// Frees the dead space in one timeline's value files, by carrying out a CleaningPlan.
//
// It stores no counts, so a crash cannot make them wrong. It never decides that a version is
// obsolete: the sweep has dropped those from the index.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "storage-node/values/value_writer.h"

namespace hexad::storage_node {

class ValueCleaner {
 public:
  ValueCleaner(ValueWriter& writer, ValueOwner owner, bool urgent);

  // Call it once. `visit` sees each version too, and may write to the store or stop the scan.
  absl::Status CountVersions(const RocksDbSegmentStore::EntryVisitor& visit = nullptr);
  // Whether it has counted all versions for such a run, and none was written or dropped since.
  bool HasCounted(const ValueOwner& owner, bool urgent) const;
  // SegmentStore::Reclaim. DATA_LOSS: the index is damaged, so nothing was deleted.
  // REQUIRES: CountVersions has reached the end without an error.
  absl::StatusOr<StoreUsage> Run() &&;

 private:
  absl::Status CountLog();
  void CountVersion(PageNo page, Lsn lsn, const OpenedVersion& stored);
  absl::Status Clean();
  absl::Status CopyRound(const ValueCatalog::Sizes& sources);
  absl::Status ScanCandidates(const RocksDbSegmentStore::EntryVisitor& visit) const;
  absl::Status Copy(PageNo page, Lsn lsn, const OpenedVersion& stored);
  absl::Status WriteCopies();
  absl::Status DeleteEmptyFiles();
  CleaningSpace FreeSpace() const;

  ValueWriter& writer_;
  RocksDbSegmentStore& index_;
  ValueFiles& files_;
  const ValueOwner owner_;
  const bool urgent_;
  CleaningPlan plan_;
  bool has_all_versions_ = false;  // in `plan_`
  LiveEntries entries_;
  uint64_t log_bytes_ = 0;
  uint64_t inline_bytes_ = 0;  // of versions that belong in a file
  bool moves_inline_ = false;  // in this round
  // The counted pointers, which spare each round a scan of the index. Nothing if there are too many.
  // (page:u32 lsn:varint kind:u8 size:varint pointer)*
  std::optional<std::string> pointers_{std::in_place};

  StoreBatch copies_;  // not yet written
  uint64_t copy_bytes_ = 0;
  std::vector<ValuePointer> originals_;
};

}  // namespace hexad::storage_node
