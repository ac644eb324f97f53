// Frees the dead space in one timeline's value files.
//
// A run counts the live bytes of each file from the index, deletes files that have none, and copies
// the versions out of the emptiest others. It stores no counts, so a crash cannot make them wrong.
// It never decides that a version is obsolete: the sweep has dropped those from the index.
#pragma once

#include <map>
#include <set>
#include <vector>

#include "storage-node/values/value_writer.h"

namespace hexad::storage_node {

class ValueCleaner {
 public:
  ValueCleaner(RocksDbSegmentStore& index, ValueFiles& files, ValueWriter& writer, ValueOwner owner)
      : index_(index), files_(files), writer_(writer), owner_(std::move(owner)) {}

  // SegmentStore::Reclaim. DATA_LOSS: the index is damaged, so nothing was deleted.
  absl::StatusOr<StoreUsage> Run(bool urgent) &&;

 private:
  struct FileUse {
    ValueFileState state;
    uint64_t log_bytes = 0;
    uint64_t version_bytes = 0;  // may overlap the log's
    bool holds_log = false;
    uint64_t DeadBytes() const;
  };
  using Numbers = std::set<uint64_t>;

  absl::Status Count();
  std::vector<uint64_t> PickVictims(bool urgent);
  absl::Status Clean(bool urgent);
  // Files with a version that cannot be read are removed from `victims`.
  absl::Status Evacuate(Numbers& victims, bool with_inline);
  absl::Status Delete(const Numbers& numbers);

  RocksDbSegmentStore& index_;
  ValueFiles& files_;
  ValueWriter& writer_;
  const ValueOwner owner_;
  std::map<uint64_t, FileUse> uses_;  // by number; the files that existed at the start
  LiveEntries entries_;
  uint64_t log_bytes_ = 0;
  uint64_t inline_bytes_ = 0;  // of versions that belong in a file
};

}  // namespace hexad::storage_node
