// Reads and verifies extents of value files, through a cache of open files. Thread-safe.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "quorum/base/bytes.h"
#include "storage-node/store/rocksdb_files.h"
#include "storage-node/values/core/value_file_id.h"
#include "storage-node/values/core/value_pointer.h"

namespace hexad::storage_node {

// Errors: DATA_LOSS for a file that is missing, short or corrupt, and for a malformed pointer;
// UNAVAILABLE if the data may be intact, for example without file descriptors.
class ValueReader {
 public:
  // `files` must outlive this. `store`: the node's directory.
  ValueReader(StoreFiles& files, const std::string& store);

  using DamageHandler = std::function<void(const ValueFileId&)>;
  absl::StatusOr<BytesRef> Read(const ValueOwner& owner, std::string_view pointer,
                                const DamageHandler& on_damage = nullptr);
  absl::StatusOr<std::string> ReadExtents(const ValueOwner& owner, const ValuePointer& extents,
                                          const DamageHandler& on_damage);
  struct Range {
    ValueFileId file;
    uint64_t begin = 0;
    uint64_t end = 0;
  };
  // A hint that these bytes will be read.
  void Prefetch(const Range& range);
  // Overlaps the disk reads of all ranges, and loads those that are neighbors with one system call.
  // What it cannot load is left to Read, which reports why.
  class Preloaded;
  Preloaded Preload(std::vector<Range> ranges);
  void Close(const ValueFileId& id);

  const std::string& directory() const { return directory_; }
  std::string PathOf(const ValueFileId& id) const { return directory_ + "/" + ValueFileName(id); }

 private:
  using File = std::shared_ptr<rocksdb::FSRandomAccessFile>;
  absl::StatusOr<File> Open(const ValueFileId& id);
  // Appends to `out`, whose contents are unspecified after an error.
  absl::Status ReadExtent(const ValueOwner& owner, const ValueExtent& extent, std::string& out);

  StoreFiles& files_;
  const std::string directory_;
  absl::Mutex mutex_;
  std::map<ValueFileId, File> open_ ABSL_GUARDED_BY(mutex_);
};

class ValueReader::Preloaded {
 public:
  // The value, if all its extents were loaded and pass their checksums.
  std::optional<BytesRef> Find(const ValueOwner& owner, std::string_view pointer) const;

 private:
  friend class ValueReader;
  std::optional<BytesRef> Find(const ValueOwner& owner, const ValueExtent& extent) const;

  std::map<std::pair<ValueFileId, uint64_t>, BytesRef> blocks_;  // by file and end
};

}  // namespace hexad::storage_node
