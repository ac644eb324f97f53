#include "storage-node/store/rocksdb_compaction_policy.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "rocksdb/experimental.h"
#include "storage-node/store/store_format.h"

namespace hexad::storage_node {
namespace {

constexpr uint64_t kSmallCompactionBytes = uint64_t{1} << 20;
constexpr uint64_t kUpperLevelBytes = uint64_t{128} << 20;

// The first key after all page versions with this prefix.
std::string VersionsEnd(const std::string& prefix) {
  // The prefix's end is empty for the last timeline of the last PG alone: nothing follows it.
  const std::string end = PrefixEnd(prefix);
  return end.empty() ? std::string(kVersionKeyBytes, '\xff') : end;
}

uint64_t EstimateBytes(const RocksDbDatabase& database, ColumnFamily family,
                       const std::string& prefix,
                       const rocksdb::SizeApproximationOptions& options) {
  const std::string end = VersionsEnd(prefix);
  const rocksdb::Range range(prefix, end);
  uint64_t bytes = 0;
  const rocksdb::Status known =
      database.db().GetApproximateSizes(options, database.family(family), &range, 1, &bytes);
  return known.ok() ? bytes : 0;
}

bool MemtablesMayHave(const RocksDbDatabase& database, ColumnFamily family,
                      const std::string& prefix) {
  const std::string end = VersionsEnd(prefix);
  const rocksdb::Slice bound(end);
  rocksdb::ReadOptions options;
  options.read_tier = rocksdb::kMemtableTier;
  options.total_order_seek = true;
  options.iterate_upper_bound = &bound;
  options.ignore_range_deletions = true;
  options.max_skippable_internal_keys = 1;  // then it fails
  const std::unique_ptr<rocksdb::Iterator> keys(
      database.db().NewIterator(options, database.family(family)));
  keys->Seek(prefix);
  return keys->Valid() || !keys->status().ok();
}

void StartFlush(const RocksDbDatabase& database,
                const std::vector<rocksdb::ColumnFamilyHandle*>& families) {
  rocksdb::FlushOptions options;
  options.wait = false;
  options.allow_write_stall = true;  // rather than wait here until there is none
  database.db().Flush(options, families).PermitUncheckedError();
}

// A timeline with fewer dead bytes than this does not count towards a compaction.
uint64_t MinGain(const RocksDbDatabase& database) {
  const uint64_t index =
      StoredBytes(database, kLogFamily, "") + StoredBytes(database, kPagesFamily, "");
  return std::clamp(index / 48, kSmallCompactionBytes / 16, kSmallCompactionBytes);
}

// Freeing `dead` bytes rewrites the family's upper levels.
bool CompactionPays(const RocksDbDatabase& database, ColumnFamily family, uint64_t dead) {
  return dead + kSmallCompactionBytes >=
         std::min(StoredBytes(database, family, ""), kUpperLevelBytes) / 2;
}

}  // namespace

std::vector<ColumnFamily> CompactionPolicy::Plan(const RocksDbDatabase& database,
                                                 const SweptTimeline& timeline,
                                                 RocksDbBatch& marks) {
  const uint64_t min_gain = MinGain(database);
  std::vector<ColumnFamily> sparse;
  for (const ColumnFamily family : {kLogFamily, kPagesFamily}) {
    const uint64_t needed =
        family == kLogFamily ? timeline.live.log_bytes : timeline.live.version_bytes;
    const uint64_t stored = StoredBytes(database, family, timeline.prefix);
    auto& waiting = dead_bytes_[family];
    waiting.erase(timeline.prefix);
    if (stored < needed + ((needed + min_gain) / (timeline.urgent ? 4 : 1))) continue;
    if (timeline.room_bytes < needed) continue;
    waiting[timeline.prefix] = stored - needed;
    uint64_t dead = 0;
    for (const auto& [prefix, bytes] : waiting) dead += bytes;
    if (!timeline.urgent && !CompactionPays(database, family, dead)) continue;
    for (const auto& [prefix, bytes] : std::exchange(waiting, {})) {
      marks.MarkForCompaction(family, prefix);
    }
    sparse.push_back(family);
  }
  return sparse;
}

uint64_t StoredBytes(const RocksDbDatabase& database, ColumnFamily family,
                     const std::string& prefix) {
  rocksdb::SizeApproximationOptions options;
  // RocksDB subtracts two positions in a memtable, so a write between its two searches would give
  // an empty range a size.
  options.include_memtables = MemtablesMayHave(database, family, prefix);
  return EstimateBytes(database, family, prefix, options);
}

void StartCompaction(const RocksDbDatabase& database, const std::vector<ColumnFamily>& families,
                     const std::string& prefix) {
  const std::string end = VersionsEnd(prefix);
  const rocksdb::Slice first(prefix);
  const rocksdb::Slice last(end);
  for (const ColumnFamily family : families) {
    rocksdb::experimental::SuggestCompactRange(&database.db(), database.family(family), &first,
                                               &last)
        .PermitUncheckedError();
  }
  StartFlush(database, database.families());
}

void FlushLargeDrop(const RocksDbDatabase& database, const std::vector<std::string>& prefixes,
                    uint64_t large_bytes) {
  uint64_t bytes = 0;
  for (const std::string& prefix : prefixes) {
    bytes += EstimateBytes(database, kPagesFamily, prefix, rocksdb::SizeApproximationOptions());
  }
  if (bytes >= large_bytes) StartFlush(database, {database.family(kPagesFamily)});
}

}  // namespace hexad::storage_node
