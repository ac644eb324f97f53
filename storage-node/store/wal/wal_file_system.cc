#include "storage-node/store/wal/wal_file_system.h"

#include <utility>

#include "absl/strings/match.h"

namespace hexad::storage_node {
namespace {

using rocksdb::FileOptions;
using rocksdb::FSWritableFile;
using rocksdb::IODebugContext;
using rocksdb::IOStatus;

// RocksDB owns its files alone, and this file system has to find them.
class OwnedByRocksDb : public rocksdb::FSWritableFileWrapper {
 public:
  template <class Log>
  explicit OwnedByRocksDb(std::shared_ptr<Log> log)
      : FSWritableFileWrapper(log.get()), log_(std::move(log)) {}

 private:
  const std::shared_ptr<AcceptedLog> log_;
};

}  // namespace

IOStatus WalFileSystem::NewSequentialFile(const std::string& file, const FileOptions& options,
                                          std::unique_ptr<rocksdb::FSSequentialFile>* result,
                                          IODebugContext* debug) {
  IOStatus status = FileSystemWrapper::NewSequentialFile(file, options, result, debug);
  if (status.ok() && absl::EndsWith(file, ".log"))
    *result = order_.Replay(file, std::move(*result));
  return status;
}

IOStatus WalFileSystem::NewWritableFile(const std::string& file, const FileOptions& options,
                                        std::unique_ptr<FSWritableFile>* result,
                                        IODebugContext* debug) {
  if (!absl::EndsWith(file, ".log")) {
    return FileSystemWrapper::NewWritableFile(file, options, result, debug);
  }
  for (const auto& log : OpenLogs()) {
    if (IOStatus held = log->WriteHeld(); !held.ok()) return held;
  }
  std::shared_ptr<AcceptedLog> log;
  if (auto direct = NewDirectLog(file, options, debug); direct != nullptr) {
    log = direct;
    *result = std::make_unique<OwnedByRocksDb>(std::move(direct));
  } else {
    IOStatus status = FileSystemWrapper::NewWritableFile(file, options, result, debug);
    if (!status.ok()) return status;
    auto ordinary = std::make_shared<OrdinaryLog>(std::move(*result));
    log = ordinary;
    *result = std::make_unique<OwnedByRocksDb>(std::move(ordinary));
  }
  absl::MutexLock lock(&mutex_);
  std::erase_if(logs_, [](const std::weak_ptr<AcceptedLog>& weak) { return weak.expired(); });
  logs_.push_back(log);
  return IOStatus::OK();
}

std::shared_ptr<WalFile> WalFileSystem::NewDirectLog(const std::string& file,
                                                     const FileOptions& options,
                                                     IODebugContext* debug) {
  if (preparer_ == nullptr) return nullptr;
  std::unique_ptr<FSWritableFile> direct;
  uint64_t room = 0;
  FileOptions direct_options = options;
  direct_options.use_direct_writes = true;
  preparer_->Take([&](const std::string& prepared, uint64_t zeros) {
    const IOStatus taken = ReuseWritableFile(file, prepared, direct_options, &direct, debug);
    if (!taken.ok()) direct.reset();
    room = zeros;
  });
  if (direct == nullptr) return nullptr;
  // So that a disk that gets full still takes promises.
  const uint64_t whole = preparer_->file_bytes();
  if (preparer_->HasSpace(whole)) {
    direct->Allocate(0, whole, rocksdb::IOOptions(), debug).PermitUncheckedError();
  }
  return std::make_shared<WalFile>(std::move(direct), room,
                                   [this](uint64_t bytes) { preparer_->LogGrew(bytes); });
}

std::vector<std::shared_ptr<AcceptedLog>> WalFileSystem::OpenLogs() {
  absl::MutexLock lock(&mutex_);
  std::vector<std::shared_ptr<AcceptedLog>> logs;
  for (const std::weak_ptr<AcceptedLog>& weak : logs_) {
    if (auto log = weak.lock(); log != nullptr) logs.push_back(std::move(log));
  }
  return logs;
}

// The newest log that is there: RocksDB may have given up one that it just made. What the older ones
// hold was accepted before, and they may be busy with a sync.
void WalFileSystem::Accept() {
  std::shared_ptr<AcceptedLog> newest;
  {
    absl::MutexLock lock(&mutex_);
    for (auto log = logs_.rbegin(); log != logs_.rend() && newest == nullptr; ++log) {
      newest = log->lock();
    }
  }
  if (newest != nullptr) newest->Accept();
}

IOStatus WalFileSystem::KeepAccepted() {
  for (const auto& log : OpenLogs()) {
    if (IOStatus kept = log->KeepAccepted(); !kept.ok()) return kept;
  }
  return IOStatus::OK();
}

}  // namespace hexad::storage_node
