// An iterator that never ends early without saying so.
//
// RocksDB 7.8 walks a level table by table. If the next table cannot be opened, or its first block is
// damaged, it takes the level for finished and drops the error (facebook/rocksdb #11782): what
// follows is missing, and status() is OK. An iterator that ignores range deletions keeps the error.
// So a second one of that kind looks at the first key of each table that the first one passes. A read
// that failed in the file system or by its checksum is known anyway (rocksdb_files.h,
// rocksdb_block_checksum.cc).
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "quorum/base/types.h"
#include "rocksdb/db.h"
#include "storage-node/store/rocksdb_database.h"

namespace hexad::storage_node {

// Keys from `begin` to before `end`; an empty `end` is the end of all keys.
struct KeyRange {
  std::string begin;
  std::string end;
};

// Reads no further than the range. `range` must outlive what is read.
class Bounds {
 public:
  explicit Bounds(const KeyRange& range) : lower_(range.begin), upper_(range.end) {
    options_.iterate_lower_bound = &lower_;
    if (!range.end.empty()) options_.iterate_upper_bound = &upper_;
  }
  Bounds(const Bounds&) = delete;
  Bounds& operator=(const Bounds&) = delete;
  rocksdb::ReadOptions& options() { return options_; }

 private:
  const rocksdb::Slice lower_;
  const rocksdb::Slice upper_;
  rocksdb::ReadOptions options_;
};

// Sees one moment of the database. After an error it is of no use any more: RocksDB 7.8 may answer
// from the damaged block again.
class WholeIterator {
 public:
  // Only keys in `ranges` will be asked for. `options`, and what it points to, must outlive this.
  WholeIterator(const RocksDbDatabase& database, ColumnFamily family,
                const rocksdb::ReadOptions& options, const std::vector<KeyRange>& ranges);

  // To the first key of the range.
  void Seek(const KeyRange& range);
  // As Seek, for page versions. It searches no table if the range is right ahead, which a prefix
  // iterator can tell only within one page.
  void Advance(const KeyRange& range);
  // To the last key of the range that is `last` or comes before it.
  void SeekBack(const KeyRange& range, const std::string& last);
  void Next();
  bool Valid() const { return valid_; }  // on a key of the range
  std::string_view key() const { return {it_->key().data(), it_->key().size()}; }
  std::string_view value() const { return {it_->value().data(), it_->value().size()}; }

  // At the end of a range of page versions: the LSN of the page's next older version, whatever range
  // that lies in, None() if it has no older one on this timeline. Nothing if a table begins in
  // between, which the iterator has not looked at.
  std::optional<Lsn> NextOlder() const;

  bool spans_tables() const { return probe_ != nullptr; }  // one begins within the ranges

  // OK at the end of the range if it was read whole.
  const rocksdb::Status& status() const { return status_; }
  // The same, for people: `what` could not be read. DATA_LOSS or UNAVAILABLE, see ReadError.
  absl::Status Error(const std::string& what) const;
  // After an error: all keys before this one were seen, if it is not empty.
  const std::string& damaged_at() const { return damaged_at_; }

 private:
  void Settle();
  void Finish(bool on_key);
  void Fail(const rocksdb::Status& error, const std::string& at);

  const StoreDirectory& directory_;
  const bool total_order_;
  std::shared_ptr<const TableStarts> tables_;
  std::unique_ptr<rocksdb::Iterator> it_;
  std::unique_ptr<rocksdb::Iterator> probe_;  // nothing if no table begins within the ranges
  int failed_open_ = 0;  // errno of a table of level 0, which the iterator does not try again
  KeyRange range_;
  std::vector<std::string>::const_iterator next_table_;
  bool valid_ = false;
  rocksdb::Status status_;
  std::string damaged_at_;
};

}  // namespace hexad::storage_node
