#include "storage-node/store/rocksdb_files.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <filesystem>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "storage-node/store/rocksdb_table_footer.h"
#include "storage-node/store/store_errors.h"

namespace hexad::storage_node {
namespace {

using rocksdb::DataVerificationInfo;
using rocksdb::FSDirectory;
using rocksdb::FSRandomAccessFile;
using rocksdb::FSSequentialFile;
using rocksdb::FSWritableFile;
using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;
using rocksdb::Slice;

thread_local int failed_read = 0;

class SequentialFile : public rocksdb::FSSequentialFileOwnerWrapper {
 public:
  SequentialFile(StoreFiles& files, std::unique_ptr<FSSequentialFile> file)
      : FSSequentialFileOwnerWrapper(std::move(file)), files_(files) {}
  IOStatus Read(size_t size, const IOOptions& options, Slice* result, char* scratch,
                IODebugContext* debug) override {
    errno = 0;
    return files_.JudgeRead(
        FSSequentialFileOwnerWrapper::Read(size, options, result, scratch, debug));
  }

 private:
  StoreFiles& files_;
};

class RandomAccessFile : public rocksdb::FSRandomAccessFileOwnerWrapper {
 public:
  // The file is damaged if it is ever shorter than `min_bytes`.
  RandomAccessFile(StoreFiles& files, std::unique_ptr<FSRandomAccessFile> file, uint64_t min_bytes)
      : FSRandomAccessFileOwnerWrapper(std::move(file)), files_(files), min_bytes_(min_bytes) {}
  IOStatus Read(uint64_t at, size_t size, const IOOptions& options, Slice* result, char* scratch,
                IODebugContext* debug) const override {
    errno = 0;
    IOStatus status = files_.JudgeRead(
        FSRandomAccessFileOwnerWrapper::Read(at, size, options, result, scratch, debug));
    if (status.ok() && result->size() < size && at + result->size() < min_bytes_) {
      StoreFiles::NoteFailedRead(EBADMSG);
    }
    return status;
  }

 private:
  StoreFiles& files_;
  const uint64_t min_bytes_;
};

class Directory : public rocksdb::FSDirectoryWrapper {
 public:
  Directory(StoreFiles& files, std::unique_ptr<FSDirectory> directory)
      : FSDirectoryWrapper(std::move(directory)), files_(files) {}
  IOStatus Fsync(const IOOptions& options, IODebugContext* debug) override {
    errno = 0;
    return files_.JudgeSync(FSDirectoryWrapper::Fsync(options, debug));
  }
  IOStatus FsyncWithDirOptions(const IOOptions& options, IODebugContext* debug,
                               const rocksdb::DirFsyncOptions& which) override {
    errno = 0;
    return files_.JudgeSync(FSDirectoryWrapper::FsyncWithDirOptions(options, debug, which));
  }

 private:
  StoreFiles& files_;
};

class WritableFile : public rocksdb::FSWritableFileOwnerWrapper {
 public:
  // `late`: a failed append is told at the fsync.
  WritableFile(StoreFiles& files, bool late, std::unique_ptr<FSWritableFile> file)
      : FSWritableFileOwnerWrapper(std::move(file)), files_(files), late_(late) {}

  IOStatus Append(const Slice& data, const IOOptions& options, IODebugContext* debug) override {
    if (!failure_.ok()) return Told();
    errno = 0;
    failure_ = files_.Judge(FSWritableFileOwnerWrapper::Append(data, options, debug));
    return Told();
  }
  IOStatus Append(const Slice& data, const IOOptions& options, const DataVerificationInfo&,
                  IODebugContext* debug) override {
    return Append(data, options, debug);
  }
  // Direct writes, to logs alone.
  IOStatus PositionedAppend(const Slice& data, uint64_t at, const IOOptions& options,
                            IODebugContext* debug) override {
    errno = 0;
    return files_.Judge(FSWritableFileOwnerWrapper::PositionedAppend(data, at, options, debug));
  }
  // Of logs alone. What failed is cut off.
  IOStatus Truncate(uint64_t size, const IOOptions& options, IODebugContext* debug) override {
    errno = 0;
    IOStatus cut = files_.Judge(FSWritableFileOwnerWrapper::Truncate(size, options, debug));
    if (cut.ok()) failure_ = IOStatus::OK();
    return cut;
  }
  // RocksDB would allocate over 10 MiB for each new WAL or table, however little it writes. Nodes that
  // share a disk flush together, and would take most of a small reserve.
  void SetPreallocationBlockSize(size_t size) override {
    FSWritableFileOwnerWrapper::SetPreallocationBlockSize(std::min(size, size_t{1} << 20));
  }
  void SetIOPriority(rocksdb::Env::IOPriority priority) override {
    FSWritableFileOwnerWrapper::SetIOPriority(priority);
    target()->SetIOPriority(priority);  // the wrapper keeps it for itself
  }
  IOStatus Sync(const IOOptions& options, IODebugContext* debug) override {
    if (!failure_.ok()) return failure_;
    errno = 0;
    return files_.JudgeSync(FSWritableFileOwnerWrapper::Sync(options, debug));
  }
  IOStatus Fsync(const IOOptions& options, IODebugContext* debug) override {
    if (!failure_.ok()) return failure_;
    errno = 0;
    return files_.JudgeSync(FSWritableFileOwnerWrapper::Fsync(options, debug));
  }
  // Early writeback. The kernel tells an error of it once: the fsync says nothing of it any more.
  IOStatus RangeSync(uint64_t at, uint64_t size, const IOOptions& options,
                     IODebugContext* debug) override {
    if (!failure_.ok()) return Told();
    errno = 0;
    IOStatus synced = FSWritableFileOwnerWrapper::RangeSync(at, size, options, debug);
    if (!late_) return files_.JudgeSync(std::move(synced));
    failure_ = files_.Judge(std::move(synced));
    return Told();
  }
  IOStatus Close(const IOOptions& options, IODebugContext* debug) override {
    errno = 0;
    IOStatus closed = files_.Judge(FSWritableFileOwnerWrapper::Close(options, debug));
    return failure_.ok() ? closed : failure_;
  }

 private:
  IOStatus Told() const { return late_ ? IOStatus::OK() : failure_; }

  StoreFiles& files_;
  const bool late_;
  IOStatus failure_;
};

bool IsLog(const std::string& file) { return absl::EndsWith(file, ".log"); }

IOStatus CheckFooter(StoreFiles& files, const std::string& name, const FSRandomAccessFile& table,
                     uint64_t bytes) {
  std::array<char, kTableFooterBytes> scratch{};
  Slice footer;
  errno = 0;
  IOStatus read =
      files.JudgeRead(table.Read(bytes - std::min(bytes, scratch.size()), scratch.size(),
                                 IOOptions(), &footer, scratch.data(), nullptr));
  if (!read.ok() || IsValidTableFooter(footer.ToStringView(), bytes)) return read;
  StoreFiles::NoteFailedRead(EBADMSG);
  return IOStatus::Corruption("damaged footer", name);
}

}  // namespace

absl::Status StoreFiles::failed_sync() const {
  absl::MutexLock lock(&mutex_);
  return failed_sync_;
}

int StoreFiles::FailedRead() { return failed_read; }
void StoreFiles::ForgetFailedRead() { failed_read = 0; }
void StoreFiles::NoteFailedRead(int error) { failed_read = error; }

// ---- what an error means ------------------------------------------------------------------------

IOStatus StoreFiles::Judge(IOStatus status) {
  if (status.ok() || errno == 0 || errno == ENOENT) return status;
  last_error_ = errno;
  if (!IsNoSpace(errno) || status.IsNoSpace()) return status;
  IOStatus no_space = IOStatus::NoSpace(status.getState() == nullptr ? "" : status.getState());
  no_space.SetRetryable(true);  // as RocksDB marks ENOSPC
  return no_space;
}

IOStatus StoreFiles::JudgeSync(IOStatus status) {
  if (status.ok()) return status;
  status = Judge(std::move(status));
  absl::MutexLock lock(&mutex_);
  if (failed_sync_.ok()) failed_sync_ = absl::InternalError(status.ToString());
  return status;
}

IOStatus StoreFiles::JudgeRead(IOStatus status) {
  if (status.ok()) return status;
  status = Judge(std::move(status));
  failed_read = errno != 0 ? errno : EIO;
  return status;
}

// ---- files --------------------------------------------------------------------------------------

IOStatus StoreFiles::NewSequentialFile(const std::string& file, const rocksdb::FileOptions& options,
                                       std::unique_ptr<FSSequentialFile>* result,
                                       IODebugContext* debug) {
  errno = 0;
  IOStatus status = JudgeRead(FileSystemWrapper::NewSequentialFile(file, options, result, debug));
  if (status.ok()) *result = std::make_unique<SequentialFile>(*this, std::move(*result));
  return status;
}

IOStatus StoreFiles::NewRandomAccessFile(const std::string& file,
                                         const rocksdb::FileOptions& options,
                                         std::unique_ptr<FSRandomAccessFile>* result,
                                         IODebugContext* debug) {
  errno = 0;
  IOStatus status = JudgeRead(FileSystemWrapper::NewRandomAccessFile(file, options, result, debug));
  uint64_t bytes = 0;
  if (status.ok() && file.ends_with(".sst")) {
    status = JudgeRead(FileSystemWrapper::GetFileSize(file, IOOptions(), &bytes, debug));
    if (status.ok()) status = CheckFooter(*this, file, **result, bytes);
  }
  if (status.ok()) *result = std::make_unique<RandomAccessFile>(*this, std::move(*result), bytes);
  return status;
}

IOStatus StoreFiles::NewWritableFile(const std::string& file, const rocksdb::FileOptions& options,
                                     std::unique_ptr<FSWritableFile>* result,
                                     IODebugContext* debug) {
  errno = 0;
  IOStatus status = Judge(FileSystemWrapper::NewWritableFile(file, options, result, debug));
  if (!status.ok()) return status;
  *result = std::make_unique<WritableFile>(*this, /*late=*/!IsLog(file), std::move(*result));
  return status;
}

IOStatus StoreFiles::ReuseWritableFile(const std::string& file, const std::string& old_file,
                                       const rocksdb::FileOptions& options,
                                       std::unique_ptr<FSWritableFile>* result,
                                       IODebugContext* debug) {
  errno = 0;
  IOStatus status =
      Judge(FileSystemWrapper::ReuseWritableFile(file, old_file, options, result, debug));
  if (!status.ok()) return status;
  *result = std::make_unique<WritableFile>(*this, /*late=*/!IsLog(file), std::move(*result));
  return status;
}

IOStatus StoreFiles::ReopenWritableFile(const std::string& file,
                                        const rocksdb::FileOptions& options,
                                        std::unique_ptr<FSWritableFile>* result,
                                        IODebugContext* debug) {
  errno = 0;
  IOStatus status = Judge(FileSystemWrapper::ReopenWritableFile(file, options, result, debug));
  if (!status.ok()) return status;
  *result = std::make_unique<WritableFile>(*this, /*late=*/!IsLog(file), std::move(*result));
  return status;
}

IOStatus StoreFiles::NewDirectory(const std::string& name, const IOOptions& options,
                                  std::unique_ptr<FSDirectory>* result, IODebugContext* debug) {
  errno = 0;
  IOStatus status = Judge(FileSystemWrapper::NewDirectory(name, options, result, debug));
  if (status.ok()) *result = std::make_unique<Directory>(*this, std::move(*result));
  return status;
}

IOStatus StoreFiles::GetChildren(const std::string& directory, const IOOptions& options,
                                 std::vector<std::string>* result, IODebugContext* debug) {
  errno = 0;
  return Judge(FileSystemWrapper::GetChildren(directory, options, result, debug));
}

IOStatus StoreFiles::GetFileSize(const std::string& file, const IOOptions& options, uint64_t* bytes,
                                 IODebugContext* debug) {
  errno = 0;
  return Judge(FileSystemWrapper::GetFileSize(file, options, bytes, debug));
}

IOStatus StoreFiles::RenameFile(const std::string& from, const std::string& to,
                                const IOOptions& options, IODebugContext* debug) {
  errno = 0;
  return Judge(FileSystemWrapper::RenameFile(from, to, options, debug));
}

// Under its own name: a lock is known by that within a process, and a path through a descriptor is
// another one for each opening.
IOStatus StoreFiles::LockFile(const std::string& file, const IOOptions& options,
                              rocksdb::FileLock** lock, IODebugContext* debug) {
  std::error_code ignored;
  const std::filesystem::path path(file);
  const std::filesystem::path folder = std::filesystem::canonical(path.parent_path(), ignored);
  const std::string name = ignored ? file : (folder / path.filename()).string();
  errno = 0;
  IOStatus status = Judge(FileSystemWrapper::LockFile(name, options, lock, debug));
  if (!status.ok()) locked_out_ = errno == EAGAIN || errno == ENOLCK;
  return status;
}

absl::Status TryToWrite(rocksdb::FileSystem& files, const std::string& directory, uint64_t bytes) {
  constexpr size_t kBlock = 4096;
  const std::string name = directory + "/HEXAD.try";
  const auto failed = [&] {
    return FileError(errno != 0 ? errno : EIO, absl::StrCat("cannot write to ", directory, "/"));
  };
  std::unique_ptr<FSWritableFile> file;
  errno = 0;
  if (!files.NewWritableFile(name, rocksdb::FileOptions(), &file, nullptr).ok()) return failed();
  absl::Status written;
  errno = 0;
  // Some file systems cannot allocate; those have to believe what they say of their free space.
  const IOStatus allocated = file->Allocate(0, bytes, IOOptions(), nullptr);
  if (!allocated.ok() && IsNoSpace(errno)) written = failed();
  errno = 0;
  const std::string block(kBlock, '\0');
  if (written.ok() && !file->Append(block, IOOptions(), nullptr).ok()) written = failed();
  file->Close(IOOptions(), nullptr).PermitUncheckedError();
  files.DeleteFile(name, IOOptions(), nullptr).PermitUncheckedError();
  return written;
}

}  // namespace hexad::storage_node
