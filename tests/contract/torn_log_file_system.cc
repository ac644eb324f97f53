#include "tests/contract/torn_log_file_system.h"

#include <filesystem>
#include <fstream>
#include <utility>

#include "quorum/base/check.h"
#include "storage-node/store/wal/wal_buffer.h"
#include "tests/contract/tested_store.h"

namespace hexad::storage_node {
namespace {

namespace fs = std::filesystem;
using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;
using rocksdb::Slice;

class TornLog : public rocksdb::FSWritableFileOwnerWrapper {
 public:
  TornLog(TornLogFileSystem& files, std::string name, std::unique_ptr<FSWritableFile> file)
      : FSWritableFileOwnerWrapper(std::move(file)), files_(files), name_(std::move(name)) {}
  IOStatus PositionedAppend(const Slice& data, uint64_t at, const IOOptions& options,
                            IODebugContext* debug) override {
    files_.Written(name_, at, data.size());
    return FSWritableFileOwnerWrapper::PositionedAppend(data, at, options, debug);
  }
  IOStatus Sync(const IOOptions& options, IODebugContext* debug) override {
    files_.Synced(name_);
    return FSWritableFileOwnerWrapper::Sync(options, debug);
  }

 private:
  TornLogFileSystem& files_;
  const std::string name_;
};

std::string ReadBlock(const std::string& file, uint64_t at) {
  std::string block(kBlockBytes, '\0');  // what a file does not have yet is read as zeros later
  std::ifstream stream(file, std::ios::binary);
  stream.seekg(static_cast<std::streamoff>(at));
  stream.read(block.data(), kBlockBytes);
  return block;
}

}  // namespace

void TornLogFileSystem::Written(const std::string& log, uint64_t at, size_t bytes) {
  for (uint64_t block = at; block < at + bytes; block += kBlockBytes) {
    if (!before_.contains(block)) before_[block] = ReadBlock(log, block);
  }
}

void TornLogFileSystem::Synced(const std::string& log) {
  if (on_sync_) on_sync_([&](const std::string& to) { CopyTorn(log, to); });
  before_.clear();
}

void TornLogFileSystem::CopyTorn(const std::string& log, const std::string& to) {
  const fs::path path(log);
  CopyStore(fs::canonical(path.parent_path()), to);
  std::fstream copy(fs::path(to) / path.filename(),
                    std::ios::in | std::ios::out | std::ios::binary);
  INVARIANT(copy.good());
  for (const auto& [at, bytes] : before_) {
    if (prng_.OneIn(2)) continue;
    copy.seekp(static_cast<std::streamoff>(at));
    copy << bytes;
    ++lost_blocks_;
  }
}

IOStatus TornLogFileSystem::ReuseWritableFile(const std::string& file, const std::string& old_file,
                                              const rocksdb::FileOptions& options,
                                              std::unique_ptr<rocksdb::FSWritableFile>* result,
                                              IODebugContext* debug) {
  IOStatus status = FileSystemWrapper::ReuseWritableFile(file, old_file, options, result, debug);
  if (status.ok()) *result = std::make_unique<TornLog>(*this, file, std::move(*result));
  return status;
}

}  // namespace hexad::storage_node
