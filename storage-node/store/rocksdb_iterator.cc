#include "storage-node/store/rocksdb_iterator.h"

#include <algorithm>
#include <cerrno>
#include <system_error>
#include <utility>

#include "quorum/base/check.h"
#include "storage-node/store/store_format.h"

namespace hexad::storage_node {
namespace {

bool IsBeforeEnd(std::string_view key, const KeyRange& range) {
  return range.end.empty() || key < range.end;
}

bool AnyTableBeginsWithin(const std::vector<std::string>& first_keys, const KeyRange& range) {
  const auto first = std::lower_bound(first_keys.begin(), first_keys.end(), range.begin);
  return first != first_keys.end() && IsBeforeEnd(*first, range);
}

}  // namespace

WholeIterator::WholeIterator(const RocksDbDatabase& database, ColumnFamily family,
                             const rocksdb::ReadOptions& options,
                             const std::vector<KeyRange>& ranges)
    : directory_(database.directory()), total_order_(options.total_order_seek) {
  rocksdb::ReadOptions probing = options;
  probing.ignore_range_deletions = true;
  probing.total_order_seek = true;
  probing.prefix_same_as_start = false;
  // Again if the tables changed meanwhile: all three must be of one version.
  do {
    probe_.reset();
    StoreFiles::ForgetFailedRead();
    tables_ = database.table_starts(family);
    it_.reset(database.db().NewIterator(options, database.family(family)));
    if (std::ranges::any_of(ranges, [&](const KeyRange& range) {
          return AnyTableBeginsWithin(tables_->first_keys, range);
        })) {
      probe_.reset(database.db().NewIterator(probing, database.family(family)));
    }
  } while (database.version(family) != tables_->version);
  failed_open_ = StoreFiles::FailedRead();
}

void WholeIterator::Seek(const KeyRange& range) {
  INVARIANT(status_.ok());
  range_ = range;
  next_table_ =
      std::lower_bound(tables_->first_keys.begin(), tables_->first_keys.end(), range.begin);
  StoreFiles::ForgetFailedRead();
  it_->Seek(range.begin);
  Settle();
}

void WholeIterator::Advance(const KeyRange& range) {
  constexpr int kMaxSteps = 16;  // a seek costs more: it loads a block of each table
  INVARIANT(status_.ok());
  if (range_.end.empty() || range.begin < range_.end) return Seek(range);
  // Nobody has probed a table that begins between the ranges: it may have been passed unread.
  if (next_table_ != tables_->first_keys.end() && *next_table_ < range.begin) return Seek(range);
  StoreFiles::ForgetFailedRead();
  const auto is_behind = [&] { return it_->Valid() && key() < range.begin; };
  for (int steps = 0; total_order_ && steps < kMaxSteps && is_behind(); ++steps) it_->Next();
  const bool skips_nothing =
      total_order_ ||
      (it_->Valid() && range.begin.starts_with(key().substr(0, kVersionPrefixBytes)));
  const bool has_failed = StoreFiles::FailedRead() != 0;  // a seek would forget that
  if (!has_failed && (is_behind() || !skips_nothing)) return Seek(range);
  range_ = range;
  Settle();
}

void WholeIterator::Next() {
  INVARIANT(valid_);
  StoreFiles::ForgetFailedRead();
  it_->Next();
  Settle();
}

// Tables that begin up to where the iterator stands, or up to the end of the range, were passed.
void WholeIterator::Settle() {
  valid_ = false;
  if (!it_->status().ok()) return Fail(it_->status(), "");
  const bool on_key = it_->Valid() && IsBeforeEnd(key(), range_);
  for (; next_table_ != tables_->first_keys.end(); ++next_table_) {
    if (!IsBeforeEnd(*next_table_, range_) || (on_key && *next_table_ > key())) break;
    INVARIANT(probe_ != nullptr);
    probe_->Seek(*next_table_);
    if (!probe_->status().ok()) return Fail(probe_->status(), *next_table_);
  }
  Finish(on_key);
}

std::optional<Lsn> WholeIterator::NextOlder() const {
  INVARIANT(!valid_ && status_.ok());
  const std::string_view page = std::string_view(range_.begin).substr(0, kVersionPrefixBytes);
  const auto is_of_page = [page](std::string_view k) {
    return k.size() == kVersionKeyBytes && k.substr(0, kVersionPrefixBytes) == page;
  };
  const bool has_older = it_->Valid() && is_of_page(key());
  if (next_table_ != tables_->first_keys.end() &&
      (has_older ? *next_table_ <= key() : is_of_page(*next_table_))) {
    return std::nullopt;
  }
  return has_older ? LsnOfVersionKey(key()) : Lsn::None();
}

void WholeIterator::SeekBack(const KeyRange& range, const std::string& last) {
  INVARIANT(status_.ok());
  range_ = range;
  valid_ = false;
  StoreFiles::ForgetFailedRead();
  it_->SeekForPrev(last);
  if (!it_->status().ok()) return Fail(it_->status(), "");
  const bool on_key = it_->Valid() && key() >= range.begin;
  const std::string reached = on_key ? std::string(key()) : range.begin;
  const std::vector<std::string>& tables = tables_->first_keys;
  for (auto table = std::upper_bound(tables.begin(), tables.end(), reached);
       table != tables.end() && *table <= last; ++table) {
    INVARIANT(probe_ != nullptr);
    probe_->SeekForPrev(*table);
    if (probe_->Valid() && probe_->key() == *table) probe_->Prev();
    if (!probe_->status().ok()) return Fail(probe_->status(), *table);
  }
  Finish(on_key);
}

void WholeIterator::Finish(bool on_key) {
  if (failed_open_ != 0) StoreFiles::NoteFailedRead(failed_open_);
  const int failed_read = StoreFiles::FailedRead();
  if (failed_read == 0) {
    valid_ = on_key;
    return;
  }
  Fail(rocksdb::Status::IOError("a table cannot be read",
                                std::generic_category().message(failed_read)),
       "");
}

absl::Status WholeIterator::Error(const std::string& what) const {
  return directory_.Named(ReadError(status_, what));
}

void WholeIterator::Fail(const rocksdb::Status& error, const std::string& at) {
  status_ = error;
  damaged_at_ = at;
}

}  // namespace hexad::storage_node
