// What RocksDB's errors mean to a storage node.
#pragma once

#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "rocksdb/listener.h"
#include "rocksdb/status.h"
#include "storage-node/store/rocksdb_files.h"

namespace hexad::storage_node {

// Whether this errno of a read says that the file is damaged or gone.
bool MeansLostData(int error);

// A read that failed. DATA_LOSS: the bytes are damaged, missing or unreadable. UNAVAILABLE: the
// machine lacks something (file descriptors, memory), the data may be well.
absl::Status ReadError(const rocksdb::Status& error, const std::string& what);

// A write that failed, in the foreground or behind it, of what `files` is the file system.
// RESOURCE_EXHAUSTED, UNAVAILABLE: the cause will pass, and nothing that was stored before is
// touched. DATA_LOSS, INTERNAL: what the disk holds cannot be trusted.
absl::Status WriteError(const rocksdb::Status& error, const StoreFiles& files,
                        const std::string& what);

// DB::Open failed on `directory`. DATA_LOSS, FAILED_PRECONDITION, RESOURCE_EXHAUSTED or
// UNAVAILABLE, with what to do about it.
absl::Status OpenError(const rocksdb::Status& error, const StoreFiles& files,
                       const std::string& directory);

// Hears of failures in RocksDB's own threads (flush, compaction, manifest), which it would
// otherwise report only with some later write. Thread-safe; never blocks.
class BackgroundErrors : public rocksdb::EventListener {
 public:
  // `files` must outlive this.
  explicit BackgroundErrors(const StoreFiles& files) : files_(files) {}
  void OnBackgroundError(rocksdb::BackgroundErrorReason reason, rocksdb::Status* error) override;
  // RocksDB would poll for space and resume by itself; it must not (rocksdb_segment_store.h).
  void OnErrorRecoveryBegin(rocksdb::BackgroundErrorReason, rocksdb::Status,
                            bool* auto_recovery) override {
    *auto_recovery = false;
  }
  const char* Name() const override { return "hexad.BackgroundErrors"; }

  // The first failure, as WriteError judges it, but for one that cannot pass: that comes before all
  // others. After any of them background work rests until the database is opened afresh.
  absl::Status error() const;

 private:
  const StoreFiles& files_;
  mutable absl::Mutex mutex_;
  absl::Status error_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace hexad::storage_node
