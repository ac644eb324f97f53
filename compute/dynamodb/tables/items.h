// Reads and writes items. A write changes the table, its indexes and its stream together.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "compute/dynamodb/tables/store.h"

namespace hexad::dynamodb {

// Half of an MTR's limit, which leaves room for the rest of the commit and for one more item.
inline constexpr size_t kMaxEditedBytes = size_t{32} << 20;
// A batch begins no further item beyond this, so only the largest items make all of it fail.
inline constexpr size_t kMaxBatchEditedBytes = kMaxEditedBytes / 2;

struct ItemChange {
  std::string key;  // in the table's tree
  Item before = {};
  Item after = {};
  bool is_expiry = false;
};

struct IndexEntry {
  std::string key;
  Item projection;
};

// Nothing if the item is not in the index. An error if its index key is invalid, which an item that is
// older than the index may be.
absl::StatusOr<std::optional<IndexEntry>> EntryOf(const Table& table, const Index& index,
                                                  std::string_view table_key, const Item& item);

absl::StatusOr<Item> ReadItem(Store& store, const Table& table, std::string_view key);
// Refuses a new index key that is invalid. Where nobody checks, such an item stays out of that index.
absl::Status CheckIndexKeys(const Table& table, const ItemChange& change);

// An item and its entries in the local indexes share the limit of 400 KB. One that is beyond it may shrink.
absl::Status CheckSizeWithLocalIndexes(const Table& table, const ItemChange& change);
// Closes its stream. A job frees its pages.
absl::Status DropTable(Store& store, Table& table);

inline uint64_t UnitsToWrite(size_t bytes) { return bytes == 0 ? 1 : (bytes + 1023) / 1024; }
// Capacity units by index; the table's own have an empty name.
using WriteUnits = std::map<std::string, uint64_t>;
// REQUIRES: `change.before` is what the table has.
absl::StatusOr<WriteUnits> ApplyChange(Store& store, const Table& table, const ItemChange& change);
// Returns the capacity units. It does not matter whether a filling index had the old or the new entry.
absl::StatusOr<uint64_t> UpdateIndex(Store& store, const Table& table, const Index& index,
                                     const ItemChange& change);

}  // namespace hexad::dynamodb
