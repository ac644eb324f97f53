// One opening of the database under a RocksDbSegmentStore: from the checks before it to its close.
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "rocksdb/db.h"
#include "rocksdb/env.h"
#include "storage-node/store/rocksdb_errors.h"
#include "storage-node/store/rocksdb_files.h"
#include "storage-node/store/rocksdb_postponed_compactions.h"
#include "storage-node/store/rocksdb_tuning.h"
#include "storage-node/store/store_directory.h"
#include "storage-node/store/store_witness.h"
#include "storage-node/store/wal/wal_file_system.h"

namespace hexad::storage_node {

struct StoreOptions {
  static constexpr size_t kMemoryBytes = 64 << 20;

  size_t memory_bytes = kMemoryBytes;  // block cache and memtables: see rocksdb_tuning.h
  size_t cache_bytes = 0;              // raises the block cache alone to this size
  uint64_t reserve_bytes = 64 << 20;   // free space kept for meta and drops
  // A drop of log gives back whole files once the tables hold so much of what it drops.
  uint64_t reclaim_bytes = 32 << 20;
  uint64_t manifest_growth_bytes = 4 << 20;  // see ManifestLimit
  uint64_t table_bytes = kTableBytes;        // tests have several tables in little data
  // None: the machine's. Tests plant faults here.
  std::shared_ptr<rocksdb::FileSystem> file_system = nullptr;
  // Write the log directly into prepared blocks: a synced write costs one disk flush, where a
  // journaling file system needs two for a file that grows (wal_file.h). Without it the log is
  // written as any other file, as it is wherever direct writes are not possible.
  bool direct_log = true;
  // Gets one sentence if that is not possible here (wal_preparer.h).
  std::function<void(const std::string&)> tell_slow_log = nullptr;
  // Tells when a compaction that found no space is tried again. Tests have a clock of their own.
  std::function<PostponedCompactions::Time()> now = std::chrono::steady_clock::now;
};

std::shared_ptr<rocksdb::FileSystem> MachineOf(const StoreOptions& options);

using FamilyHandles = std::vector<rocksdb::ColumnFamilyHandle*>;  // indexed by ColumnFamily

// Where the tables below level 0 begin, in one version of a family.
struct TableStarts {
  uint64_t version = 0;
  std::vector<std::string> first_keys;  // in order, each once
};

class RocksDbDatabase {
 public:
  // Recovers what the directory holds and checks it against the witness, which learns of the new
  // state. What is recovered is on the disk when this returns. `fresh`: nothing was ever stored
  // here. DATA_LOSS, FAILED_PRECONDITION, RESOURCE_EXHAUSTED, UNAVAILABLE: see OpenError.
  // `directory` and `witness` must outlive it.
  static absl::StatusOr<std::unique_ptr<RocksDbDatabase>> Open(
      const StoreDirectory& directory, const StoreOptions& options, StoreWitness& witness,
      std::shared_ptr<PostponedCompactions> postponed);
  // The same for somebody who only reads: nothing in the directory changes, nor does the witness.
  static absl::StatusOr<std::unique_ptr<RocksDbDatabase>> OpenToRead(
      const StoreDirectory& directory, const StoreOptions& options, StoreWitness& witness);
  ~RocksDbDatabase();
  RocksDbDatabase(const RocksDbDatabase&) = delete;
  RocksDbDatabase& operator=(const RocksDbDatabase&) = delete;

  rocksdb::DB& db() const { return *db_; }
  const FamilyHandles& families() const { return families_; }
  rocksdb::ColumnFamilyHandle* family(ColumnFamily which) const { return families_[which]; }
  const BackgroundErrors& background_errors() const { return *background_errors_; }
  const StoreFiles& files() const { return *files_; }
  WalFileSystem& wal() const { return *wal_; }
  const StoreDirectory& directory() const { return directory_; }

  // Changes with every flush and compaction of the family.
  uint64_t version(ColumnFamily which) const;
  std::shared_ptr<const TableStarts> table_starts(ColumnFamily which) const;
  // Whether a family has so many tables in level 0 that writes could stall after a reopening.
  bool HasCompactionBacklog() const;

 private:
  RocksDbDatabase(const StoreDirectory& directory, const StoreOptions& options,
                  ManifestSize synced);
  enum class Access { kReadWrite, kRead };
  absl::Status Recover(const StoreOptions& options, StoreWitness& witness, Access access);
  void PrepareWal(const StoreOptions& options);
  absl::Status OpenRocksDb(const StoreOptions& options, StoreWitness& witness, Access access);

  const StoreDirectory& directory_;
  const std::shared_ptr<StoreFiles> files_;
  const std::shared_ptr<WalFileSystem> wal_;
  const std::unique_ptr<rocksdb::Env> env_;
  const std::shared_ptr<BackgroundErrors> background_errors_;
  std::shared_ptr<PostponedCompactions> postponed_;  // none for who only reads
  std::unique_ptr<rocksdb::DB> db_;
  FamilyHandles families_;
  mutable absl::Mutex tables_mutex_;
  mutable std::array<std::shared_ptr<const TableStarts>, kFamilies> tables_
      ABSL_GUARDED_BY(tables_mutex_);
};

}  // namespace hexad::storage_node
