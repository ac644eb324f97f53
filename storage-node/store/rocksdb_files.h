// The file system as a store's RocksDB sees it: the machine's, with its errors kept.
//
// RocksDB hands on an error as a code and a message, drops some on the way, and aborts after others
// (Debian builds it with assertions). The errno is known here alone, so here is told what an error
// means:
// - A failed fsync is noted: it is the one failure after which nobody knows what the disk holds.
// - A used-up quota (EDQUOT) is what a full disk is (ENOSPC).
// - A failed read is noted for the thread that read: see rocksdb_iterator.h.
// - A file that cannot be written says so at its fsync, not at once: RocksDB 7.8 appends once more to
//   a table whose last append failed, and aborts the process there. Until its fsync nothing relies
//   on a table or a MANIFEST. A log (WAL) says so at once, since an ordered write has no fsync, until
//   the rest of the record is cut off; so does a direct write to it (wal_file.h), which may be tried
//   again.
#pragma once

#include <atomic>
#include <memory>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "rocksdb/file_system.h"

namespace hexad::storage_node {

// Thread-safe. One for each opening of a database.
class StoreFiles : public rocksdb::FileSystemWrapper {
 public:
  explicit StoreFiles(const std::shared_ptr<rocksdb::FileSystem>& machine)
      : rocksdb::FileSystemWrapper(machine) {}

  // The first fsync that failed; OK if there was none.
  absl::Status failed_sync() const;
  // Why the last operation failed that did, as an errno. 0: none did, but for files that were not
  // there.
  int last_error() const { return last_error_; }
  // Somebody else has the database's own lock.
  bool locked_out() const { return locked_out_; }

  // The errno of a read of the calling thread that failed since ForgetFailedRead(); 0: none.
  static int FailedRead();
  static void ForgetFailedRead();
  static void NoteFailedRead(int error);  // EBADMSG: a table is corrupt or cut short

  // What `status` says, after a call that set errno. For the files that this class hands out.
  rocksdb::IOStatus Judge(rocksdb::IOStatus status);
  rocksdb::IOStatus JudgeSync(rocksdb::IOStatus status);
  rocksdb::IOStatus JudgeRead(rocksdb::IOStatus status);

  rocksdb::IOStatus NewSequentialFile(const std::string& file, const rocksdb::FileOptions& options,
                                      std::unique_ptr<rocksdb::FSSequentialFile>* result,
                                      rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus NewRandomAccessFile(const std::string& file,
                                        const rocksdb::FileOptions& options,
                                        std::unique_ptr<rocksdb::FSRandomAccessFile>* result,
                                        rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus NewWritableFile(const std::string& file, const rocksdb::FileOptions& options,
                                    std::unique_ptr<rocksdb::FSWritableFile>* result,
                                    rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus ReuseWritableFile(const std::string& file, const std::string& old_file,
                                      const rocksdb::FileOptions& options,
                                      std::unique_ptr<rocksdb::FSWritableFile>* result,
                                      rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus ReopenWritableFile(const std::string& file, const rocksdb::FileOptions& options,
                                       std::unique_ptr<rocksdb::FSWritableFile>* result,
                                       rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus NewDirectory(const std::string& name, const rocksdb::IOOptions& options,
                                 std::unique_ptr<rocksdb::FSDirectory>* result,
                                 rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus GetChildren(const std::string& directory, const rocksdb::IOOptions& options,
                                std::vector<std::string>* result,
                                rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus GetFileSize(const std::string& file, const rocksdb::IOOptions& options,
                                uint64_t* bytes, rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus RenameFile(const std::string& from, const std::string& to,
                               const rocksdb::IOOptions& options,
                               rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus LockFile(const std::string& file, const rocksdb::IOOptions& options,
                             rocksdb::FileLock** lock, rocksdb::IODebugContext* debug) override;
  const char* Name() const override { return "hexad.StoreFiles"; }

 private:
  std::atomic<int> last_error_{0};
  std::atomic<bool> locked_out_{false};
  mutable absl::Mutex mutex_;
  absl::Status failed_sync_ ABSL_GUARDED_BY(mutex_);
};

// Can this directory take `bytes` more? Tries it, with a file that it deletes. Errors: see
// FileError.
absl::Status TryToWrite(rocksdb::FileSystem& files, const std::string& directory, uint64_t bytes);

}  // namespace hexad::storage_node
