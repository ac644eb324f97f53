// Decides when RocksDB compacts the keys that a sweep has dropped.
//
// RocksDB compacts when levels fill up, so an idle node would keep dropped entries for ever.
// Compacting after every sweep would rewrite the upper levels, which all timelines share, once per
// timeline. So sparse timelines wait until their dead bytes together pay for that rewrite.
//
// Not thread-safe.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "storage-node/store/rocksdb_batch.h"
#include "storage-node/store/rocksdb_database.h"

namespace hexad::storage_node {

// The space that a timeline's current entries need in tables.
struct LiveEntries {
  static constexpr uint64_t kOverhead = 40;  // key, sequence number, checksum
  uint64_t log_bytes = 0;
  uint64_t version_bytes = 0;
};

class CompactionPolicy {
 public:
  struct SweptTimeline {
    std::string prefix;
    LiveEntries live;
    bool urgent = false;      // the disk is low
    uint64_t room_bytes = 0;  // the most that a compaction may write
  };

  // Returns the families to compact now, and adds the marks for their sparse timelines to `marks`.
  // The caller writes these and then calls StartCompaction.
  std::vector<ColumnFamily> Plan(const RocksDbDatabase& database, const SweptTimeline& timeline,
                                 RocksDbBatch& marks);

 private:
  // By family and timeline prefix, until they are compacted.
  std::array<std::map<std::string, uint64_t>, kFamilies> dead_bytes_;
};

// In tables and memtables, dropped entries included; 0 if RocksDB cannot tell.
uint64_t StoredBytes(const RocksDbDatabase& database, ColumnFamily family,
                     const std::string& prefix);

// The functions below do not wait. The next write finds a failure.

// Flushes all families too, because a WAL file stays while any of them has entries in it.
void StartCompaction(const RocksDbDatabase& database, const std::vector<ColumnFamily>& families,
                     const std::string& prefix);

// A drop deletes no tables of level 0. A compaction takes them once the drop is in a table, so this
// flushes it if the dropped timelines have `large_bytes` of pages or more.
void FlushLargeDrop(const RocksDbDatabase& database, const std::vector<std::string>& prefixes,
                    uint64_t large_bytes);

}  // namespace hexad::storage_node
