// Where the large records of recent boxcars are in value files, so that a page version can point to
// them instead of storing them again. It is only a cache: after a miss, for example after a restart,
// the version is copied. Thread-safe.
#pragma once

#include <map>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "storage-node/log/store_batch.h"
#include "storage-node/values/core/value_file_id.h"
#include "storage-node/values/core/value_pointer.h"

namespace hexad::storage_node {

class RecordLocations {
 public:
  // `stored`: where the boxcar is.
  void Add(const PutBoxcar& boxcar, const ValueExtent& stored);
  void Drop(const DropLog& drop);
  // Nothing unless all of `records` are known with the same length and checksum.
  std::optional<ValuePointer> Find(const ValueOwner& owner, std::string_view records) const;
  // Total size of the known records.
  uint64_t bytes() const;

 private:
  using Location = std::pair<Lsn, ValueExtent>;
  std::optional<ValueExtent> FindRecord(const ValueOwner& owner, Lsn lsn) const;

  mutable absl::Mutex mutex_;
  std::map<std::pair<ValueOwner, Lsn>, std::vector<Location>> boxcars_ ABSL_GUARDED_BY(mutex_);
  size_t count_ ABSL_GUARDED_BY(mutex_) = 0;  // of records
  uint64_t bytes_ ABSL_GUARDED_BY(mutex_) = 0;
};

}  // namespace hexad::storage_node
