// The write path of a ValueStore: moves large values to files, then writes their pointers to the index.
//
// Boxcars and versions have separate files and locks, so a commit never waits for the coalescer's
// append. Each lock is held from the append until the pointers are in the index. A write of a few
// small boxcars takes neither. Thread-safe.
#pragma once

#include <atomic>
#include <map>
#include <optional>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "storage-node/store/rocksdb_segment_store.h"
#include "storage-node/values/core/cleaning_plan.h"
#include "storage-node/values/record_locations.h"
#include "storage-node/values/value_appender.h"

namespace hexad::storage_node {

// The chain index stays in RocksDB, because no repair would replace its entries.
bool BelongsInValueFile(PageNo page, size_t bytes);

// UNAVAILABLE: another write has changed the versions of the timeline that is being cleaned.
absl::Status CleaningConflict();

class ValueWriter {
 public:
  using Batches = std::vector<const StoreBatch*>;

  ValueWriter(RocksDbSegmentStore& index, ValueFiles& files)
      : index_(index), files_(files), versions_(files), log_(files) {}

  absl::Status Write(const Batches& batches, Durability durability);
  // Waits until the versions that are being written are in the index.
  void AwaitVersions();
  uint64_t ReusableLogBytes() const { return locations_.bytes(); }

  // Only one cleaning runs at a time. Relocate and Delete may fail with CleaningConflict.

  // Returns the timeline's files. All pointers into them, at these sizes, are in the index.
  ValueFiles::States BeginCleaning(const ValueOwner& owner);
  // Ends appends to the file. False, and it stays open, if it has grown beyond `bytes`.
  bool Seal(const ValueFileId& id, uint64_t bytes);
  // Stores these versions again, in the open file. REQUIRES: only PutVersions, and at least one.
  absl::Status Relocate(const StoreBatch& versions);
  absl::Status Delete(const FileDeletion& deletion);

  RocksDbSegmentStore& index() { return index_; }
  ValueFiles& files() { return files_; }

 private:
  struct Plan;
  using Ops = std::vector<const StoreOp*>;

  Plan MakePlan(const Batches& batches) const;
  absl::Status PlaceVersions(Plan& plan) ABSL_EXCLUSIVE_LOCKS_REQUIRED(versions_mutex_);
  bool PointIntoLog(const StoreOp& op, Plan& plan) const;
  absl::Status WriteWithLog(Plan& plan, Durability durability) ABSL_LOCKS_EXCLUDED(log_mutex_);
  absl::Status Append(ValueAppender& appender, const ValueOwner& owner, const Ops& ops, Plan& plan);
  absl::Status KeepInlineIfRefused(const absl::Status& appended);
  absl::Status WriteIndex(Plan& plan, Durability durability);

  RocksDbSegmentStore& index_;
  ValueFiles& files_;
  RecordLocations locations_;
  std::atomic<bool> appends_fail_{false};

  absl::Mutex versions_mutex_;
  ValueAppender versions_ ABSL_GUARDED_BY(versions_mutex_);
  absl::Mutex log_mutex_ ABSL_ACQUIRED_AFTER(versions_mutex_);
  ValueAppender log_ ABSL_GUARDED_BY(log_mutex_);
};

}  // namespace hexad::storage_node
