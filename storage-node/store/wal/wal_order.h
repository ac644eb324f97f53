// Keeps a crash from punching a hole into the store's order of writes.
//
// What was not fsynced can come back from a power cut with its middle missing: the disk has a later
// block of the log and not an earlier one. When the process dies, the end of one log may be missing
// and the next log be there. RocksDB skips zeros without a word, and would replay what comes after
// them. But an ordered batch may only be lost together with every batch after it (store_batch.h):
// the drop of a boxcar must not survive the page version that replaced it. Every log record carries
// its sequence number and its count, so a hole is a jump: replay stops there. If what is cut off had
// been synced, the witness says so afterwards.
//
// The first record has no predecessor to compare with. It must be at the start of the oldest log.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "rocksdb/file_system.h"
#include "rocksdb/wal_filter.h"

namespace hexad::storage_node {

// Used only by the thread that opens the database.
class WalOrder : public rocksdb::WalFilter {
 public:
  // Wraps each log that RocksDB replays, oldest first, so that it ends at its first zeroed header.
  std::unique_ptr<rocksdb::FSSequentialFile> Replay(const std::string& path,
                                                    std::unique_ptr<rocksdb::FSSequentialFile> log);
  // An upper bound on the sequence number that replay reached without a hole. Empty if the logs
  // had no writes.
  std::optional<uint64_t> reached() const;

  void ColumnFamilyLogNumberMap(const std::map<uint32_t, uint64_t>& first_unflushed_logs,
                                const std::map<std::string, uint32_t>& family_ids) override;
  WalProcessingOption LogRecordFound(unsigned long long log_number,
                                     const std::string& log_file_name,
                                     const rocksdb::WriteBatch& batch,
                                     rocksdb::WriteBatch* new_batch, bool* batch_changed) override;
  const char* Name() const override { return "hexad.WalOrder"; }

 private:
  std::optional<uint64_t> oldest_log_;  // its file number
  uint64_t flushed_below_log_ = 0;      // the highest of any column family
  bool oldest_log_has_records_ = false;
  std::optional<uint64_t> reached_;
};

}  // namespace hexad::storage_node
