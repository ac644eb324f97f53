// The changes of a global table that some peer may still lack (docs/internals/dynamodb.md).
//
// Each changed key has a version, and one entry in the feed, at the number of its last change. A peer
// reads the feed, and gets each key's present state. Both go once every peer has confirmed that
// number. So for a key without a version, whatever arrives is newer.
//
// An expiry is not a write: a region that was cut off expires items that others have renewed. So it
// keeps the stamp of the write that expired, or has time 0 if that is forgotten. A peer for which
// that is not news deletes its copy only if that has the same expiry time.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "compute/dynamodb/tables/items.h"

namespace hexad::dynamodb {

struct Version {
  Stamp stamp;
  uint64_t number = 0;
  // An encoded item; empty if the item exists. After an expiry, it also has the TTL attribute.
  std::string deleted_key = {};
  // How often it was passed on since its origin left. Nothing else recognizes such a change once it
  // is forgotten, so three regions could hand it round forever.
  uint64_t hops = 0;

  static auto Fields(auto& self) {
    return std::tie(self.stamp, self.number, self.deleted_key, self.hops);
  }
  size_t FieldsInUse() const { return hops == 0 ? 3 : 4; }
};

// The feed's entry 0. None of its fields ever falls.
struct FeedHead {
  uint64_t last_number = 0;
  uint64_t clock_us = 0;      // at least every stamp that this region has held
  uint64_t own_stamp_us = 0;  // of its clients' last write

  static auto Fields(auto& self) {
    return std::tie(self.last_number, self.clock_us, self.own_stamp_us);
  }
};

// REQUIRES: the table is paired.
class ChangeFeed {
 public:
  ChangeFeed(Store& store, const Table& table)
      : store_(store),
        table_(table),
        feed_(store.tree(table.pairing.feed)),
        versions_(store.tree(table.pairing.versions)) {}

  absl::StatusOr<FeedHead> Head();
  absl::StatusOr<std::optional<Version>> Find(std::string_view key);
  // Each with its key in the table.
  absl::StatusOr<std::vector<std::pair<std::string, Version>>> ReadAfter(uint64_t number,
                                                                         size_t limit);

  // Whether a peer's change replaces what this region has.
  absl::StatusOr<bool> IsNews(std::string_view key, const Stamp& stamp);
  // `deleted_key` is empty if the item exists. Without a stamp, the change is this region's own.
  absl::Status Record(const std::string& key, const Item& deleted_key,
                      const std::optional<Stamp>& stamp = {}, uint64_t hops = 0);
  // `deleted_key` has the key and the TTL attribute.
  absl::Status RecordExpiry(const std::string& key, const Item& deleted_key);
  absl::Status AdvanceClock(uint64_t to_us);
  // Forgets up to `limit` confirmed changes. False if there was none.
  absl::StatusOr<bool> Trim(size_t limit);

 private:
  absl::Status Save(const FeedHead& head);

  Store& store_;
  const Table& table_;
  Tree feed_;
  Tree versions_;
};

// Of a Version's `deleted_key`.
inline bool IsExpiry(const Table& table, const Item& deleted_key) {
  return deleted_key.elements.size() > table.key.size();
}
// False once the volume has gone back or was copied: its peers would bring the undone writes back.
bool IsPairedHere(Store& store, const Table& table);
// It keeps its items, unless its first copy is unfinished: then the table is deleted.
absl::Status Unpair(Store& store, Table table);

}  // namespace hexad::dynamodb
