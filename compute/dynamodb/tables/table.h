// What the catalog stores of tables and streams. The order of fields and enumerators is stored.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "absl/status/statusor.h"
#include "compute/dynamodb/tables/keys.h"
#include "compute/dynamodb/tree/pager.h"

namespace hexad::dynamodb {

// Enforced only with --throttle. Zeros mean on-demand billing.
struct Throughput {
  uint64_t reads = 0;
  uint64_t writes = 0;

  static auto Fields(auto& self) { return std::tie(self.reads, self.writes); }
  bool operator==(const Throughput&) const = default;
};

struct Index {
  // An expiry index is hidden. Its name is empty, and its key is the table's TTL attribute.
  enum class Kind : uint8_t { kGlobal, kLocal, kExpiry };

  Kind kind = Kind::kGlobal;
  std::string name = {};
  KeySchema key = {};
  bool projects_all = false;
  std::vector<std::string> included = {};  // besides its own key and the table's
  Throughput throughput = {};
  PageId root = 0;
  // While it is filling, the items from this table key on may lack their entries. No entry is wrong.
  bool is_filling = false;
  std::string filled_to = {};

  static auto Fields(auto& self) {
    return std::tie(self.kind, self.name, self.key, self.projects_all, self.included,
                    self.throughput, self.root, self.is_filling, self.filled_to);
  }
};

// It outlives its table.
struct Stream {
  static constexpr uint64_t kRetentionMs = uint64_t{24} * 3600 * 1000;

  std::string table = {};
  uint64_t created_ms = 0;  // unique among the table's streams
  uint64_t closed_ms = 0;
  KeySchema key = {};
  bool has_old_images = false;
  bool has_new_images = false;
  PageId root = 0;  // 0: the table never had a stream

  static auto Fields(auto& self) {
    return std::tie(self.table, self.created_ms, self.closed_ms, self.key, self.has_old_images,
                    self.has_new_images, self.root);
  }
  bool is_open() const { return root != 0 && closed_ms == 0; }
};

// What fills a new table. Until it ends, the table is CREATING, and clients cannot use its items.
struct Load {
  // A new region first copies its seed's table, and then applies the seed's changes.
  enum class Kind : uint8_t { kNone, kRestore, kImport, kSeed, kSeedChanges };

  Kind kind = Kind::kNone;
  std::string source = {};        // a backup's clone, an export's fingerprint, or a region
  std::string source_table = {};  // in the clone
  std::string cursor = {};        // it has exactly the source's items below this key

  static auto Fields(auto& self) {
    return std::tie(self.kind, self.source, self.source_table, self.cursor);
  }
  bool operator==(const Load&) const = default;
};

// Of two writes to an item of a global table, the higher one wins.
struct Stamp {
  uint64_t time_us = 0;
  std::string region = {};

  static auto Fields(auto& self) { return std::tie(self.time_us, self.region); }
  auto operator<=>(const Stamp&) const = default;
};

// None of its numbers ever falls.
struct PeerRegion {
  std::string region = {};
  uint64_t applied = 0;    // of its feed, here
  uint64_t confirmed = 0;  // of our feed, there; and we have applied all that it had by then
  uint64_t seen_us = 0;    // we have its clients' writes up to this stamp, or newer ones

  static auto Fields(auto& self) {
    return std::tie(self.region, self.applied, self.confirmed, self.seen_us);
  }
};

// Of a global table (change_feed.h).
struct Pairing {
  std::string region = {};  // LABEL.RANDOM; a region that joins again has another
  uint64_t timeline = 0;    // these two: the VolumeHistory when it joined
  uint64_t last_backtrack = 0;
  PageId feed = 0;
  PageId versions = 0;
  std::vector<PeerRegion> peers = {};  // by region

  static auto Fields(auto& self) {
    return std::tie(self.region, self.timeline, self.last_backtrack, self.feed, self.versions,
                    self.peers);
  }
  bool exists() const { return !peers.empty(); }
  const PeerRegion* FindPeer(std::string_view name) const;
};

struct Table {
  std::string name;
  uint64_t created_ms = 0;
  KeySchema key;
  PageId root = 0;
  std::vector<Index> indexes;
  Stream stream;  // a copy of its latest one
  Throughput throughput;
  bool is_protected = false;
  std::string table_class;
  bool hides_hot_keys = false;
  Load load;
  Pairing pairing;

  static auto Fields(auto& self) {
    return std::tie(self.name, self.created_ms, self.key, self.root, self.indexes, self.stream,
                    self.throughput, self.is_protected, self.table_class, self.hides_hot_keys,
                    self.load, self.pairing);
  }
  size_t FieldsInUse() const { return hides_hot_keys || is_loading() || pairing.exists() ? 12 : 9; }

  bool is_loading() const { return load.kind != Load::Kind::kNone; }
  const Index* FindIndex(std::string_view index_name) const;
  const Index* expiry() const { return FindIndex(""); }
  size_t CountIndexes(Index::Kind kind) const;
  bool Projects(const Index& index, std::string_view attribute) const;

  // Both return the tree's key. An item may have other attributes, and a key may not.
  absl::StatusOr<std::string> LocateItem(const Item& item) const;
  absl::StatusOr<std::string> LocateKey(const Item& given) const;
};

struct Tag {
  std::string key;
  std::string value;

  static auto Fields(auto& self) { return std::tie(self.key, self.value); }
};

}  // namespace hexad::dynamodb
