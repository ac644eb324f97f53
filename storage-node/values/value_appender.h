// Appends to one open value file per timeline. Not thread-safe.
//
// It writes past the kernel's cache where the file system allows that. The writer has these pages and
// does not ask for them, and the coalescer takes them from the hot log.
#pragma once

#include <map>
#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include "storage-node/store/wal/wal_buffer.h"
#include "storage-node/values/value_files.h"

namespace hexad::storage_node {

class ValueAppender {
 public:
  explicit ValueAppender(ValueFiles& files) : files_(files) {}

  // Returns one extent per value, once the values and the file's directory entry are durable. Adds
  // the file's new length to `batch`, which must be written with the pointers. Errors: see WriteError.
  absl::StatusOr<std::vector<ValueExtent>> Append(const ValueOwner& owner,
                                                  std::span<const std::string_view> values,
                                                  StoreBatch& batch);
  // Nothing more is appended to this file.
  void Close(const ValueFileId& id);

 private:
  struct OpenFile {
    ValueFileId id;
    std::unique_ptr<rocksdb::FSWritableFile> file;
    uint64_t bytes = 0;  // synced
    uint64_t limit = 0;
  };

  OpenFile TakeFile(const ValueOwner& owner);
  rocksdb::IOStatus Create(OpenFile& open);
  rocksdb::IOStatus WriteAndSync(OpenFile& open, std::span<const std::string_view> values);
  void StopDirectWrites();
  void KeepOpen(OpenFile open);
  void Abandon(OpenFile open);

  ValueFiles& files_;
  std::map<ValueOwner, OpenFile> open_;
  WalBuffer buffer_;
  bool is_direct_ = files_.options().direct_writes;  // for new files, until they are refused
};

}  // namespace hexad::storage_node
