// Key schemas, and the keys of trees, which compare as bytes.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "absl/status/statusor.h"
#include "compute/dynamodb/values/value.h"

namespace hexad::dynamodb {

// The first 16 bytes of its SHA-256.
std::string KeyHash(std::string_view bytes);
// Eight bytes, the highest first. The reverse ignores what follows them.
std::string OrderedInteger(uint64_t value);
uint64_t LeadingInteger(std::string_view key);

// No part is a prefix of another, so a key of several attributes is their concatenation.
std::string KeyPart(const Value& value);
// What the parts of all strings or binaries that begin with `bytes` begin with.
std::string KeyPartPrefix(std::string_view bytes);

struct KeyAttribute {
  std::string name;
  Type type = Type::kString;
  bool is_sort_key = false;

  static auto Fields(auto& self) { return std::tie(self.name, self.type, self.is_sort_key); }
  bool operator==(const KeyAttribute&) const = default;
  absl::Status Check(const Value& value) const;
};

// The partition key comes first. In a global index, each of the two keys may have several attributes.
using KeySchema = std::vector<KeyAttribute>;

const KeyAttribute* FindAttribute(const KeySchema& schema, std::string_view name);
// The hash of the partition key, then the sort key. Nothing if the item lacks an attribute.
absl::StatusOr<std::optional<std::string>> TreeKey(const KeySchema& schema, const Item& item);
// Adds the item's key attributes to `key`.
Item KeyOf(const KeySchema& schema, const Item& item, Item key = {});

}  // namespace hexad::dynamodb
