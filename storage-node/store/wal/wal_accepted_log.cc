#include "storage-node/store/wal/wal_accepted_log.h"

#include <utility>

namespace hexad::storage_node {

using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;
using rocksdb::Slice;

OrdinaryLog::~OrdinaryLog() { OrdinaryLog::Close(IOOptions(), nullptr).PermitUncheckedError(); }

IOStatus OrdinaryLog::Append(const Slice& data, const IOOptions& options, IODebugContext* debug) {
  absl::MutexLock lock(&mutex_);
  if (cut_) return IOStatus::IOError("this log is complete");
  size_ += data.size();  // also when it fails: some of it may be there
  return FSWritableFileOwnerWrapper::Append(data, options, debug);
}

void OrdinaryLog::Accept() {
  absl::MutexLock lock(&mutex_);
  if (!cut_) accepted_ = size_;
}

IOStatus OrdinaryLog::KeepAccepted() {
  absl::MutexLock lock(&mutex_);
  if (closed_ || size_ == accepted_) return IOStatus::OK();
  if (IOStatus status = CutToAccepted(); !status.ok()) return status;
  return FSWritableFileOwnerWrapper::Sync(IOOptions(), nullptr);
}

IOStatus OrdinaryLog::CutToAccepted() {
  cut_ = true;
  if (size_ == accepted_) return IOStatus::OK();
  IOStatus status = FSWritableFileOwnerWrapper::Truncate(accepted_, IOOptions(), nullptr);
  if (status.ok()) size_ = accepted_;
  return status;
}

IOStatus OrdinaryLog::Close(const IOOptions& options, IODebugContext* debug) {
  absl::MutexLock lock(&mutex_);
  if (closed_) return IOStatus::OK();
  closed_ = true;
  IOStatus cut = CutToAccepted();
  IOStatus closed = FSWritableFileOwnerWrapper::Close(options, debug);
  return cut.ok() ? closed : cut;
}

}  // namespace hexad::storage_node
