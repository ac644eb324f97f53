#include "tests/contract/fault_file_system.h"

#include <cerrno>
#include <cstring>
#include <utility>

namespace hexad::storage_node {
namespace {

using rocksdb::DataVerificationInfo;
using rocksdb::FSWritableFile;
using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;
using rocksdb::Slice;

// Messages as RocksDB's posix file system words them, and the errno that it leaves.
IOStatus NoSpace(const std::string& doing, const std::string& file) {
  errno = ENOSPC;
  return IOStatus::NoSpace(doing + ": " + file, "No space left on device");
}
IOStatus Failed(const std::string& doing, const std::string& file, int error = EIO) {
  errno = error;
  return IOStatus::IOError(doing + ": " + file, std::strerror(error));
}

class FaultFile : public rocksdb::FSWritableFileOwnerWrapper {
 public:
  FaultFile(FaultFileSystem& faults, std::string name, std::unique_ptr<FSWritableFile> file)
      : FSWritableFileOwnerWrapper(std::move(file)), faults_(faults), name_(std::move(name)) {}

  IOStatus Append(const Slice& data, const IOOptions& options, IODebugContext* debug) override {
    const Fault fault = faults_.Strike(name_, /*sync=*/false);
    if (fault == Fault::kNoDirectWrite && use_direct_io())
      return Failed("While appending to file", name_, EINVAL);
    if (fault == Fault::kAppendFails) {
      return Failed("While appending to file", name_, faults_.error());
    }
    if (fault == Fault::kNoSpaceSoon) return NoSpace("While appending to file", name_);
    if (fault == Fault::kWrittenButFails) {
      FSWritableFileOwnerWrapper::Append(data, options, debug).PermitUncheckedError();
      return Failed("While appending to file", name_, faults_.error());
    }
    const bool compaction = GetIOPriority() == rocksdb::Env::IO_LOW;
    if (fault == Fault::kAppendNoSpace || (fault == Fault::kCompactionNoSpace && compaction)) {
      const size_t block = use_direct_io() ? GetRequiredBufferAlignment() : 1;
      const Slice half(data.data(), data.size() / block / 2 * block);
      FSWritableFileOwnerWrapper::Append(half, options, debug).PermitUncheckedError();
      return NoSpace("While appending to file", name_);
    }
    return FSWritableFileOwnerWrapper::Append(data, options, debug);
  }
  IOStatus Append(const Slice& data, const IOOptions& options, const DataVerificationInfo&,
                  IODebugContext* debug) override {
    return Append(data, options, debug);
  }
  IOStatus PositionedAppend(const Slice& data, uint64_t at, const IOOptions& options,
                            IODebugContext* debug) override {
    constexpr size_t kBlock = 4096;
    const Fault fault = faults_.Strike(name_, /*sync=*/false);
    if (fault == Fault::kNoDirectWrite) return Failed("While pwrite to file", name_, EINVAL);
    if (fault == Fault::kAppendFails) {
      return Failed("While pwrite to file", name_, faults_.error());
    }
    if (fault == Fault::kNoSpaceSoon) return NoSpace("While pwrite to file", name_);
    if (fault == Fault::kWrittenButFails) {
      FSWritableFileOwnerWrapper::PositionedAppend(data, at, options, debug).PermitUncheckedError();
      return Failed("While pwrite to file", name_, faults_.error());
    }
    if (fault == Fault::kAppendNoSpace) {
      const Slice half(data.data(), data.size() / kBlock / 2 * kBlock);
      FSWritableFileOwnerWrapper::PositionedAppend(half, at, options, debug).PermitUncheckedError();
      return NoSpace("While pwrite to file", name_);
    }
    return FSWritableFileOwnerWrapper::PositionedAppend(data, at, options, debug);
  }
  IOStatus Sync(const IOOptions& options, IODebugContext* debug) override {
    IOStatus status;
    return Faulty(status) ? status : FSWritableFileOwnerWrapper::Sync(options, debug);
  }
  IOStatus Fsync(const IOOptions& options, IODebugContext* debug) override {
    IOStatus status;
    return Faulty(status) ? status : FSWritableFileOwnerWrapper::Fsync(options, debug);
  }

 private:
  bool Faulty(IOStatus& status) {
    const Fault fault = faults_.Strike(name_, /*sync=*/true);
    if (fault == Fault::kSyncFails) status = Failed("While fdatasync", name_);
    if (fault == Fault::kSyncNoSpace) status = NoSpace("While fdatasync", name_);
    return fault != Fault::kNone;
  }

  FaultFileSystem& faults_;
  const std::string name_;
};

class UnsyncableDirectory : public rocksdb::FSDirectory {
 public:
  explicit UnsyncableDirectory(std::string name) : name_(std::move(name)) {}
  IOStatus Fsync(const IOOptions&, IODebugContext*) override {
    return Failed("While fsync", name_);
  }

 private:
  const std::string name_;
};

}  // namespace

void FaultFileSystem::Arm(Fault fault, std::string part) {
  const std::lock_guard lock(mutex_);
  fault_ = fault;
  part_ = std::move(part);
  strikes_ = 0;
}

Fault FaultFileSystem::Strike(const std::string& file, bool sync) {
  const std::lock_guard lock(mutex_);
  const Fault fault = fault_;
  const bool of_sync = fault == Fault::kSyncFails || fault == Fault::kSyncNoSpace ||
                       fault == Fault::kSyncLies || fault == Fault::kSyncFailsSoon;
  if (fault == Fault::kNone || of_sync != sync) return Fault::kNone;
  if (file.find(part_) == std::string::npos) return Fault::kNone;
  if ((fault == Fault::kNoSpaceSoon || fault == Fault::kSyncFailsSoon) && passing_ > 0) {
    --passing_;
    return Fault::kNone;
  }
  ++strikes_;
  return fault == Fault::kSyncFailsSoon ? Fault::kSyncFails : fault;
}

IOStatus FaultFileSystem::MayOpen(const std::string& file, const rocksdb::FileOptions& options) {
  const Fault fault = Strike(file, /*sync=*/false);
  if (fault == Fault::kNoSpaceSoon) return NoSpace("While open a file for appending", file);
  if (fault == Fault::kNoDescriptors)
    return Failed("While open a file for appending", file, EMFILE);
  if (fault == Fault::kNoDirectOpen && options.use_direct_writes) {
    return Failed("While open a file for appending", file, EINVAL);
  }
  return IOStatus::OK();
}

IOStatus FaultFileSystem::NewWritableFile(const std::string& file,
                                          const rocksdb::FileOptions& options,
                                          std::unique_ptr<FSWritableFile>* result,
                                          IODebugContext* debug) {
  IOStatus status = MayOpen(file, options);
  // A power cut cannot take a direct write out of a test's disk, which has no cache of its own.
  rocksdb::FileOptions opened = options;
  if (fault_ == Fault::kSyncLies && file.ends_with(".val")) opened.use_direct_writes = false;
  if (status.ok()) status = FileSystemWrapper::NewWritableFile(file, opened, result, debug);
  if (status.ok()) *result = std::make_unique<FaultFile>(*this, file, std::move(*result));
  return status;
}

IOStatus FaultFileSystem::ReuseWritableFile(const std::string& file, const std::string& old_file,
                                            const rocksdb::FileOptions& options,
                                            std::unique_ptr<FSWritableFile>* result,
                                            IODebugContext* debug) {
  IOStatus status = MayOpen(file, options);
  if (status.ok()) {
    status = FileSystemWrapper::ReuseWritableFile(file, old_file, options, result, debug);
  }
  if (status.ok()) *result = std::make_unique<FaultFile>(*this, file, std::move(*result));
  return status;
}

IOStatus FaultFileSystem::ReopenWritableFile(const std::string& file,
                                             const rocksdb::FileOptions& options,
                                             std::unique_ptr<FSWritableFile>* result,
                                             IODebugContext* debug) {
  IOStatus status = FileSystemWrapper::ReopenWritableFile(file, options, result, debug);
  if (status.ok()) *result = std::make_unique<FaultFile>(*this, file, std::move(*result));
  return status;
}

IOStatus FaultFileSystem::NewDirectory(const std::string& name, const IOOptions& options,
                                       std::unique_ptr<rocksdb::FSDirectory>* result,
                                       IODebugContext* debug) {
  if (fault_ != Fault::kDirSyncFails || Strike(name, /*sync=*/false) == Fault::kNone)
    return FileSystemWrapper::NewDirectory(name, options, result, debug);
  *result = std::make_unique<UnsyncableDirectory>(name);
  return IOStatus::OK();
}

IOStatus FaultFileSystem::GetFreeSpace(const std::string& path, const IOOptions& options,
                                       uint64_t* bytes, IODebugContext* debug) {
  if (fault_ == Fault::kAppendNoSpace ||
      (fault_ == Fault::kCompactionNoSpace && free_space_ == 0)) {
    *bytes = 0;
    return IOStatus::OK();
  }
  if (free_space_ == 0) return FileSystemWrapper::GetFreeSpace(path, options, bytes, debug);
  *bytes = free_space_;
  return IOStatus::OK();
}

}  // namespace hexad::storage_node
