#include "storage-node/store/rocksdb_tuning.h"

#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <cstdarg>

#include "rocksdb/cache.h"
#include "rocksdb/env.h"
#include "rocksdb/filter_policy.h"
#include "rocksdb/listener.h"
#include "rocksdb/slice_transform.h"
#include "rocksdb/table.h"
#include "rocksdb/write_buffer_manager.h"
#include "storage-node/store/rocksdb_table_footer.h"
#include "storage-node/store/store_format.h"

namespace hexad::storage_node {
namespace {

constexpr size_t kKiB = 1024;
constexpr size_t kMiB = 1024 * kKiB;

// RocksDB's diary (its file LOG) is not kept: after a line of it that found the disk full, Debian's
// build (which has assertions) aborts the process at the next line.
class NoDiary : public rocksdb::Logger {
 public:
  using rocksdb::Logger::Logv;
  void Logv(const char*, va_list) override {}
};

// Compactions yield to commits, but must not starve: a flush waits for a compaction's write to the
// MANIFEST, and commits wait for the flush. RocksDB itself offers only nice 19 and the idle I/O class.
class CompactionPriority : public rocksdb::EventListener {
 public:
  void OnCompactionBegin(rocksdb::DB*, const rocksdb::CompactionJobInfo&) override {
    constexpr int kNice = 5;
    // Fails only if the thread's priority is already lower.
    (void)setpriority(PRIO_PROCESS, static_cast<id_t>(gettid()), kNice);
  }
  const char* Name() const override { return "hexad.CompactionPriority"; }
};

// Asks for the compaction of a table that drops a whole timeline or segment, or has the marks of
// RocksDbBatch::MarkForCompaction.
class DropsOfTable : public rocksdb::TablePropertiesCollector {
 public:
  rocksdb::Status AddUserKey(const rocksdb::Slice& key, const rocksdb::Slice& /*value*/,
                             rocksdb::EntryType type, rocksdb::SequenceNumber,
                             uint64_t /*file_size*/) override {
    drops_timeline_ |= type == rocksdb::kEntryRangeDeletion && key.size() < kVersionPrefixBytes;
    return rocksdb::Status::OK();
  }
  rocksdb::Status Finish(rocksdb::UserCollectedProperties*) override {
    return rocksdb::Status::OK();
  }
  rocksdb::UserCollectedProperties GetReadableProperties() const override { return {}; }
  const char* Name() const override { return "hexad.DropsOfTable"; }
  bool NeedCompact() const override { return drops_timeline_; }

 private:
  bool drops_timeline_ = false;
};

class DropsOfTables : public rocksdb::TablePropertiesCollectorFactory {
 public:
  rocksdb::TablePropertiesCollector* CreateTablePropertiesCollector(Context) override {
    return new DropsOfTable;  // RocksDB deletes it
  }
  const char* Name() const override { return "hexad.DropsOfTables"; }
};

rocksdb::DBOptions DbOptions(size_t memory_bytes, const std::shared_ptr<rocksdb::Cache>& cache) {
  rocksdb::DBOptions db;
  // Durability. Replay stops at the first damage and WalOrder makes that a prefix; the witness then
  // tells whether synced data was cut off. Logs are not recycled: an old record must not look new.
  // wal_file_system.h makes new ones ahead instead.
  db.wal_recovery_mode = rocksdb::WALRecoveryMode::kPointInTimeRecovery;
  db.track_and_verify_wals_in_manifest = true;
  db.recycle_log_file_num = 0;
  db.manual_wal_flush = false;
  db.avoid_flush_during_recovery = false;  // what was replayed is fsynced before the store opens
  db.max_bgerror_resume_count = 0;         // after a failure this store decides, not a retry loop
  db.paranoid_checks = true;
  // Nothing reads the OPTIONS file, so a full disk must not fail the calls that rewrite it.
  db.fail_if_options_file_error = false;

  // Writers come one at a time (the store's lock), so the machinery for many only costs.
  db.allow_concurrent_memtable_write = false;
  db.enable_write_thread_adaptive_yield = false;
  db.enable_pipelined_write = false;

  // Background work: two threads for the whole process, smooth writeback, no periodic wake-ups.
  db.max_background_jobs = 2;
  db.max_subcompactions = 1;
  db.listeners.push_back(std::make_shared<CompactionPriority>());
  db.bytes_per_sync = kMiB;
  db.compaction_readahead_size = 256 * kKiB;
  db.avoid_unnecessary_blocking_io = true;
  db.stats_dump_period_sec = 0;
  db.stats_persist_period_sec = 0;

  // Bounds.
  db.write_buffer_manager =
      std::make_shared<rocksdb::WriteBufferManager>(memory_bytes / 2, cache, /*allow_stall=*/false);
  db.max_total_wal_size = memory_bytes;
  db.max_manifest_file_size = UINT64_MAX;  // the store rolls it over: see ManifestLimit
  db.max_open_files = 4096;                // RocksDB never closes the first quarter
  db.info_log = std::make_shared<NoDiary>();
  db.info_log_level = rocksdb::InfoLogLevel::FATAL_LEVEL;

  db.create_if_missing = true;  // the store itself decides before that whether it may
  db.create_missing_column_families = true;
  return db;
}

rocksdb::ColumnFamilyOptions Family(size_t write_buffer_bytes,
                                    const rocksdb::BlockBasedTableOptions& table) {
  rocksdb::ColumnFamilyOptions family;
  family.write_buffer_size = write_buffer_bytes;
  family.arena_block_size = std::min(write_buffer_bytes / 8, kMiB);
  family.compression = rocksdb::kNoCompression;
  family.level0_file_num_compaction_trigger = 4;
  family.max_bytes_for_level_base = 64 * kMiB;
  family.level_compaction_dynamic_level_bytes = true;
  family.table_factory.reset(rocksdb::NewBlockBasedTableFactory(table));
  return family;
}

}  // namespace

StoreTuning MakeTuning(size_t memory_bytes, uint64_t table_bytes, size_t cache_bytes) {
  const auto cache =
      rocksdb::NewLRUCache(std::max(memory_bytes, cache_bytes), /*num_shard_bits=*/2);
  rocksdb::BlockBasedTableOptions table;
  table.block_cache = cache;
  table.cache_index_and_filter_blocks = true;
  table.pin_l0_filter_and_index_blocks_in_cache = true;
  table.checksum =
      rocksdb::kCRC32c;  // four times as fast as the XXH3 of Debian's build: rocksdb_crc.cc
  table.format_version = kTableFormatVersion;

  rocksdb::ColumnFamilyOptions unused = Family(64 * kKiB, table);

  rocksdb::BlockBasedTableOptions log_table = table;
  log_table.block_size = 32 * kKiB;  // read by scans only
  rocksdb::ColumnFamilyOptions log = Family(memory_bytes / 6, log_table);
  log.max_write_buffer_number = 3;
  log.table_properties_collector_factories.push_back(std::make_shared<DropsOfTables>());

  // Most reads ask for (page, timeline) pairs that were never written, one per step of the path.
  rocksdb::BlockBasedTableOptions pages_table = table;
  pages_table.block_size = 4 * kKiB;
  // A cold read loads one partition of the index and of the filter, whatever the size of the table.
  pages_table.index_type = rocksdb::BlockBasedTableOptions::kTwoLevelIndexSearch;
  pages_table.partition_filters = true;
  pages_table.whole_key_filtering = false;
  pages_table.filter_policy.reset(rocksdb::NewBloomFilterPolicy(10));
  rocksdb::ColumnFamilyOptions pages = Family(memory_bytes / 12, pages_table);
  pages.max_write_buffer_number = 3;
  // A coalescing writes its pages in order, a dozen tables that hardly overlap. Compacted four at a
  // time, they would have the level below rewritten three times. A stall holds commits up as well.
  pages.level0_file_num_compaction_trigger = 16;
  pages.level0_slowdown_writes_trigger = 48;
  pages.level0_stop_writes_trigger = 64;
  pages.max_bytes_for_level_base = 128 * kMiB;
  pages.prefix_extractor.reset(rocksdb::NewFixedPrefixTransform(kVersionPrefixBytes));
  pages.memtable_prefix_bloom_size_ratio = 0.02;
  pages.table_properties_collector_factories.push_back(std::make_shared<DropsOfTables>());

  rocksdb::ColumnFamilyOptions meta = Family(memory_bytes / 96, table);

  StoreTuning tuning;
  tuning.db = DbOptions(memory_bytes, cache);
  tuning.families = {
      {rocksdb::kDefaultColumnFamilyName, unused}, {"log", log}, {"pages", pages}, {"meta", meta}};
  for (auto& family : tuning.families) family.options.target_file_size_base = table_bytes;
  return tuning;
}

}  // namespace hexad::storage_node
