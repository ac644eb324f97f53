// The file system as RocksDB sees it, whose log files (WAL) end with what succeeded (wal_accepted_log.h),
// and are written directly where that is possible: see wal_file.h for how, and wal_preparer.h for
// where their zeros come from.
//
// RocksDB could reuse its old log files itself (recycle_log_file_num), but 7.8 switches that off
// with point-in-time recovery, where an old record must not look like a new one.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "rocksdb/file_system.h"
#include "storage-node/store/wal/wal_accepted_log.h"
#include "storage-node/store/wal/wal_file.h"
#include "storage-node/store/wal/wal_order.h"
#include "storage-node/store/wal/wal_preparer.h"

namespace hexad::storage_node {

// Thread-safe. One for each opening of a database.
class WalFileSystem : public rocksdb::FileSystemWrapper {
 public:
  explicit WalFileSystem(const std::shared_ptr<rocksdb::FileSystem>& files)
      : rocksdb::FileSystemWrapper(files) {}

  // From now on log files are written directly. `machine`: for the preparation alone, whose errors
  // mean nothing to the store. REQUIRES: called once at most, before the database is opened.
  void Prepare(std::shared_ptr<rocksdb::FileSystem> machine, WalPreparation preparation) {
    preparer_ = std::make_unique<WalPreparer>(std::move(machine), std::move(preparation));
  }

  // A write to the database succeeded, or its opening.
  void Accept();
  // After a failed write: the log files have whatever succeeded, and nothing else, also after a power
  // cut. No write can succeed before the database is opened again.
  rocksdb::IOStatus KeepAccepted();
  // The database's wal_filter.
  WalOrder& order() { return order_; }

  rocksdb::IOStatus NewSequentialFile(const std::string& file, const rocksdb::FileOptions& options,
                                      std::unique_ptr<rocksdb::FSSequentialFile>* result,
                                      rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus NewWritableFile(const std::string& file, const rocksdb::FileOptions& options,
                                    std::unique_ptr<rocksdb::FSWritableFile>* result,
                                    rocksdb::IODebugContext* debug) override;
  const char* Name() const override { return "hexad.WalFileSystem"; }

 private:
  // Null if this log cannot be written directly.
  std::shared_ptr<WalFile> NewDirectLog(const std::string& file,
                                        const rocksdb::FileOptions& options,
                                        rocksdb::IODebugContext* debug);
  std::vector<std::shared_ptr<AcceptedLog>> OpenLogs() ABSL_LOCKS_EXCLUDED(mutex_);

  std::unique_ptr<WalPreparer> preparer_;
  WalOrder order_;
  absl::Mutex mutex_;
  std::vector<std::weak_ptr<AcceptedLog>> logs_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace hexad::storage_node
