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

// Described, but not enforced. Zeros mean on-demand billing.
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

  static auto Fields(auto& self) {
    return std::tie(self.name, self.created_ms, self.key, self.root, self.indexes, self.stream,
                    self.throughput, self.is_protected, self.table_class);
  }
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
