#include "storage-node/store/wal/wal_file.h"

#include <algorithm>
#include <cstring>
#include <utility>

namespace hexad::storage_node {

using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;
using rocksdb::Slice;

WalFile::~WalFile() { WalFile::Close(IOOptions(), nullptr).PermitUncheckedError(); }

IOStatus WalFile::Append(const Slice& data, const IOOptions&, IODebugContext*) {
  absl::MutexLock lock(&mutex_);
  if (!failed_.ok()) return failed_;
  const size_t held = size_ - buffer_begin_;
  buffer_.Reserve(held + data.size(), held);
  std::memcpy(buffer_.data() + held, data.data(), data.size());
  size_ += data.size();
  if (size_ <= room_ && size_ - written_ <= kMostHeld) return IOStatus::OK();
  return WriteOut();
}

IOStatus WalFile::Flush(const IOOptions&, IODebugContext*) { return IOStatus::OK(); }

IOStatus WalFile::Sync(const IOOptions& options, IODebugContext* debug) {
  absl::MutexLock lock(&mutex_);
  if (!failed_.ok()) return failed_;
  if (written_ < size_) {
    if (IOStatus status = WriteOut(); !status.ok()) return status;
  }
  if (synced_ == size_) return IOStatus::OK();
  failed_ = file_->Sync(options, debug);
  if (!failed_.ok()) return failed_;
  synced_ = size_;
  return IOStatus::OK();
}

// From the block with the first byte that is not in the file, to the end of the last block.
IOStatus WalFile::WriteOut() {
  const uint64_t added = size_ - written_;
  const uint64_t end = BlockEnd(size_);
  const bool grows = end > room_ && added <= kSmallWrite;
  IOStatus status = WriteUpTo(grows ? end + kGrowth : end);
  if (grows && status.IsNoSpace()) status = WriteUpTo(end);
  if (!status.ok()) {
    written_ = buffer_begin_;  // nobody knows what these blocks hold now
    return failed_ = status;
  }
  written_ = size_;
  const uint64_t begin = BlockBegin(size_);
  std::memmove(buffer_.data(), buffer_.data() + (begin - buffer_begin_), size_ - begin);
  buffer_begin_ = begin;
  if (added <= kSmallWrite) on_small_write_(added);
  return status;
}

// With zeros behind the log.
IOStatus WalFile::WriteUpTo(uint64_t end) {
  const size_t held = size_ - buffer_begin_;
  const size_t bytes = end - buffer_begin_;
  buffer_.Reserve(bytes, held);
  std::memset(buffer_.data() + held, 0, bytes - held);
  longest_ = std::max(longest_, end);  // also when it fails: some of it may be there
  IOStatus status =
      file_->PositionedAppend(Slice(buffer_.data(), bytes), buffer_begin_, IOOptions(), nullptr);
  if (status.ok()) room_ = std::max(room_, end);
  return status;
}

IOStatus WalFile::WriteHeld() {
  absl::MutexLock lock(&mutex_);
  if (file_ == nullptr) return IOStatus::OK();
  if (!failed_.ok()) return failed_;
  return written_ < size_ ? WriteOut() : IOStatus::OK();
}

void WalFile::Accept() {
  absl::MutexLock lock(&mutex_);
  if (failed_.ok()) accepted_ = size_;
}

IOStatus WalFile::KeepAccepted() {
  absl::MutexLock lock(&mutex_);
  if (file_ == nullptr) return IOStatus::OK();
  // A complete log may still be synced by RocksDB's own threads.
  if (failed_.ok() && size_ == accepted_) return written_ < size_ ? WriteOut() : IOStatus::OK();
  if (IOStatus cut = CutToAccepted(); !cut.ok()) return cut;
  return file_->Sync(IOOptions(), nullptr);
}

IOStatus WalFile::CutToAccepted() {
  if (failed_.ok()) failed_ = IOStatus::IOError("this log is complete");
  if (written_ < accepted_) {
    size_ = accepted_;
    if (IOStatus status = WriteOut(); !status.ok()) return status;
  }
  if (longest_ == accepted_) return IOStatus::OK();
  IOStatus status = file_->Truncate(accepted_, IOOptions(), nullptr);
  if (status.ok()) room_ = longest_ = accepted_;
  return status;
}

IOStatus WalFile::Close(const IOOptions& options, IODebugContext* debug) {
  absl::MutexLock lock(&mutex_);
  if (file_ == nullptr) return IOStatus::OK();
  IOStatus cut = CutToAccepted();
  IOStatus closed = file_->Close(options, debug);
  file_.reset();
  return cut.ok() ? closed : cut;
}

uint64_t WalFile::GetFileSize(const IOOptions&, IODebugContext*) {
  absl::MutexLock lock(&mutex_);
  return size_;
}

}  // namespace hexad::storage_node
