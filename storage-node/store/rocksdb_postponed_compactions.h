// Compactions that have found the disk full, and are tried again later.
//
// A compaction holds its old and its new tables at once, which can be several times the store's
// reserve. One that fails stops all background work until the database is opened afresh, and would
// begin and fail again right then. So its column family is opened without compactions instead.
// That family takes writes as before, and RocksDB does not stall them: its level 0 just grows.
//
// The clock decides about the next try, because the free space cannot: a quota does not show in it,
// and whatever was dropped meanwhile has made the compaction smaller.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <string>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "rocksdb/db.h"
#include "rocksdb/listener.h"

namespace hexad::storage_node {

// Thread-safe. One serves all openings of a store.
class PostponedCompactions : public rocksdb::EventListener {
 public:
  using Time = std::chrono::steady_clock::time_point;
  static constexpr std::chrono::seconds kFor{30};

  explicit PostponedCompactions(std::function<Time()> now) : now_(std::move(now)) {}

  bool empty() const;
  // The family is to be opened without compactions.
  bool Holds(const std::string& family) const;
  // Lets the family compact again, if it has waited long enough.
  void ResumeIfDue(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* family);

  void OnCompactionCompleted(rocksdb::DB* db, const rocksdb::CompactionJobInfo& job) override;
  const char* Name() const override { return "hexad.PostponedCompactions"; }

 private:
  void Postpone(const std::string& family);
  bool TakeIfDue(const std::string& family);

  const std::function<Time()> now_;
  mutable absl::Mutex mutex_;
  std::map<std::string, Time> until_ ABSL_GUARDED_BY(mutex_);  // by family
};

}  // namespace hexad::storage_node
