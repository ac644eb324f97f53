// One log file (WAL) of RocksDB, written in whole blocks past the page cache.
//
// A synced append to a growing file makes a journaling file system flush the disk twice: once for
// the data, once for the new size. This file has zeros where the log will come, so a synced append
// is one direct write and one fdatasync that finds no metadata to store. RocksDB takes the zeros
// behind the last record for the end of the log.
//
// An append without a sync stays in memory until the next sync, or until kMostHeld bytes wait. It
// is written at once where the file has no zeros left, so that a lack of space is told to the write
// that meets it. Beyond the zeros the file grows by kGrowth at a time, and the sync covers the size.
//
// All that saves little where a write is large, and every zero is written in vain to a disk that is
// busy already. So only small writes make the file grow ahead, and ask for zeros in the next one.
//
// The last block is written again with each append to it. What it held before is the same in both
// versions, so a power cut during that write cannot damage it.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "rocksdb/file_system.h"
#include "storage-node/store/wal/wal_accepted_log.h"
#include "storage-node/store/wal/wal_buffer.h"

namespace hexad::storage_node {

// Thread-safe.
class WalFile : public rocksdb::FSWritableFile, public AcceptedLog {
 public:
  static constexpr uint64_t kMostHeld = 1 << 20;
  static constexpr uint64_t kGrowth = 256 << 10;
  static constexpr uint64_t kSmallWrite = 32 << 10;

  // `file` is open for direct writes and holds `zeros` bytes, a multiple of kBlockBytes, all zero.
  // `on_small_write` is called with the bytes of log in each small write.
  WalFile(std::unique_ptr<rocksdb::FSWritableFile> file, uint64_t zeros,
          std::function<void(uint64_t)> on_small_write)
      : on_small_write_(std::move(on_small_write)),
        file_(std::move(file)),
        room_(zeros),
        longest_(zeros) {}
  ~WalFile() override;

  void Accept() override;
  rocksdb::IOStatus KeepAccepted() override;
  rocksdb::IOStatus WriteHeld() override;

  using rocksdb::FSWritableFile::Append;
  rocksdb::IOStatus Append(const rocksdb::Slice& data, const rocksdb::IOOptions& options,
                           rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus Flush(const rocksdb::IOOptions& options,
                          rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus Sync(const rocksdb::IOOptions& options,
                         rocksdb::IODebugContext* debug) override;
  // Accepted appends are in the file afterwards, and the file ends with them.
  rocksdb::IOStatus Close(const rocksdb::IOOptions& options,
                          rocksdb::IODebugContext* debug) override;
  uint64_t GetFileSize(const rocksdb::IOOptions& options, rocksdb::IODebugContext* debug) override;

 private:
  rocksdb::IOStatus WriteOut() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  rocksdb::IOStatus WriteUpTo(uint64_t end) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  rocksdb::IOStatus CutToAccepted() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const std::function<void(uint64_t)> on_small_write_;
  absl::Mutex mutex_;
  std::unique_ptr<rocksdb::FSWritableFile> file_ ABSL_GUARDED_BY(mutex_);  // null: closed
  WalBuffer buffer_ ABSL_GUARDED_BY(mutex_);  // the log from buffer_begin_ to size_
  // The beginning of the block that the next write begins with.
  uint64_t buffer_begin_ ABSL_GUARDED_BY(mutex_) = 0;
  uint64_t size_ ABSL_GUARDED_BY(mutex_) = 0;  // appended
  uint64_t written_ ABSL_GUARDED_BY(mutex_) = 0;
  uint64_t synced_ ABSL_GUARDED_BY(mutex_) = 0;
  uint64_t accepted_ ABSL_GUARDED_BY(mutex_) = 0;
  uint64_t room_ ABSL_GUARDED_BY(mutex_);     // the file has at least so many bytes
  uint64_t longest_ ABSL_GUARDED_BY(mutex_);  // and at most so many
  rocksdb::IOStatus failed_
      ABSL_GUARDED_BY(mutex_);  // the first failure: nothing is taken after it
};

}  // namespace hexad::storage_node
