// A log file (WAL) of RocksDB that can be made to end with the last write that succeeded.
//
// RocksDB 7.8 calls some writes a failure although their log has all of them: the disk may say so
// after the last byte, and a note in the MANIFEST, of which logs are synced, follows the sync. Whoever
// was told that nothing was stored must not find it there later.
#pragma once

#include <memory>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "rocksdb/file_system.h"

namespace hexad::storage_node {

// Thread-safe.
class AcceptedLog {
 public:
  virtual ~AcceptedLog() = default;
  // The writes of all appends so far succeeded. A sync does not imply that.
  virtual void Accept() = 0;
  // Writes what was accepted, and cuts off what was not, which is on the disk when this returns. It
  // may be tried again. Where something was cut off nothing can be appended afterwards.
  virtual rocksdb::IOStatus KeepAccepted() = 0;
  // Gives the file what waits in memory. To be called before another log begins: RocksDB aborts if
  // the last sync of a log that is complete fails.
  virtual rocksdb::IOStatus WriteHeld() = 0;
};

// One that is written as any other file.
class OrdinaryLog : public rocksdb::FSWritableFileOwnerWrapper, public AcceptedLog {
 public:
  explicit OrdinaryLog(std::unique_ptr<rocksdb::FSWritableFile> file)
      : FSWritableFileOwnerWrapper(std::move(file)) {}
  ~OrdinaryLog() override;

  void Accept() override;
  rocksdb::IOStatus KeepAccepted() override;
  rocksdb::IOStatus WriteHeld() override { return rocksdb::IOStatus::OK(); }

  rocksdb::IOStatus Append(const rocksdb::Slice& data, const rocksdb::IOOptions& options,
                           rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus Append(const rocksdb::Slice& data, const rocksdb::IOOptions& options,
                           const rocksdb::DataVerificationInfo&,
                           rocksdb::IODebugContext* debug) override {
    return Append(data, options, debug);
  }
  // The file ends with what was accepted.
  rocksdb::IOStatus Close(const rocksdb::IOOptions& options,
                          rocksdb::IODebugContext* debug) override;

 private:
  rocksdb::IOStatus CutToAccepted() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  absl::Mutex mutex_;
  uint64_t size_ ABSL_GUARDED_BY(mutex_) = 0;  // at most
  uint64_t accepted_ ABSL_GUARDED_BY(mutex_) = 0;
  bool cut_ ABSL_GUARDED_BY(mutex_) = false;
  bool closed_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace hexad::storage_node
