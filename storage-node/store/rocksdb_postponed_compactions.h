// Compactions that have found the disk full, and wait until it has room for them.
//
// A compaction holds its old and its new tables at once, which can be several times the store's
// reserve. One that fails stops all background work until the database is opened afresh, and would
// begin and fail again right then. So its column family is opened without compactions instead.
// That family takes writes as before, and RocksDB does not stall them: its level 0 just grows.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "rocksdb/listener.h"

namespace hexad::storage_node {

// Thread-safe. One serves all openings of a store.
class PostponedCompactions : public rocksdb::EventListener {
 public:
  bool Holds(const std::string& family) const;
  // Forgets those that fit into so much space. True: there was one, which the next opening starts.
  bool Release(uint64_t free_bytes);

  void OnCompactionCompleted(rocksdb::DB* db, const rocksdb::CompactionJobInfo& job) override;
  const char* Name() const override { return "hexad.PostponedCompactions"; }

 private:
  mutable absl::Mutex mutex_;
  std::map<std::string, uint64_t> needed_bytes_ ABSL_GUARDED_BY(mutex_);  // by family
};

}  // namespace hexad::storage_node
