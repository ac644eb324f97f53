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
// Capacity units by index; the table's own have an empty name.
using WriteUnits = std::map<std::string, uint64_t>;
// REQUIRES: `change.before` is what the table has.
absl::StatusOr<WriteUnits> ApplyChange(Store& store, const Table& table, const ItemChange& change);
// Returns the capacity units. It does not matter whether a filling index had the old or the new entry.
absl::StatusOr<uint64_t> UpdateIndex(Store& store, const Table& table, const Index& index,
                                     const ItemChange& change);

}  // namespace hexad::dynamodb
