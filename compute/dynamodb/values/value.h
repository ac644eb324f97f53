// An attribute's value, and its stored form. An item is a value of type map.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

namespace hexad::dynamodb {

inline constexpr size_t kMaxItemBytes = size_t{400} << 10;
inline constexpr size_t kMaxItemDepth = 32;

constexpr bool IsAttributeName(std::string_view name) {
  return !name.empty() && name.size() <= 65535;
}

// These numbers are stored.
enum class Type : uint8_t {
  kString,
  kNumber,
  kBinary,
  kBool,
  kNull,
  kStringSet,
  kNumberSet,
  kBinarySet,
  kList,
  kMap
};

std::string_view NameOf(Type type);  // "S"
std::optional<Type> ParseType(std::string_view name);
constexpr bool IsOrdered(Type type) { return type <= Type::kBinary; }
constexpr bool IsScalar(Type type) { return type <= Type::kNull; }
constexpr bool IsSet(Type type) { return !IsScalar(type) && type < Type::kList; }
// REQUIRES: IsSet(set).
Type ElementType(Type set);

struct Value {
  Type type = Type::kMap;
  std::string bytes = {};  // of a scalar. A number is in its stored form, and false is empty.
  // A map's are sorted by `name`, and a set's by `bytes`. A set has at least one.
  std::vector<Value> elements = {};
  std::string name = {};  // within a map

  // Ignores its own name.
  bool operator==(const Value& other) const;

  // Null if this is no map, or lacks the member.
  const Value* Find(std::string_view member) const;
  // REQUIRES: this is a map.
  void Set(std::string_view member, Value value);
};

// Every stored item has its key, so an empty one stands for none.
using Item = Value;
inline bool Exists(const Item& item) { return !item.elements.empty(); }

// By AWS's rules, which set limits and capacity.
size_t ValueSize(const Value& value);
size_t ItemSize(const Item& item);
// Its size and depth.
absl::Status CheckItemLimits(const Item& item);

std::string EncodeItem(const Item& item);
absl::StatusOr<Item> DecodeItem(std::string_view stored);

}  // namespace hexad::dynamodb
