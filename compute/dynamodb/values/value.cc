#include "compute/dynamodb/values/value.h"

#include <algorithm>
#include <array>
#include <utility>

#include "compute/dynamodb/values/error.h"
#include "compute/dynamodb/values/number.h"
#include "compute/dynamodb/values/phrases.h"
#include "quorum/base/bytes.h"
#include "quorum/base/check.h"

namespace hexad::dynamodb {
namespace {

constexpr std::array<std::string_view, 10> kTypeNames = {"S",  "N",  "B",  "BOOL", "NULL",
                                                         "SS", "NS", "BS", "L",    "M"};

size_t DepthOf(const Value& value) {
  if (value.type < Type::kList) return 0;
  size_t depth = 0;
  for (const Value& element : value.elements) depth = std::max(depth, DepthOf(element) + 1);
  return depth;
}

void AppendCounted(std::string& out, std::string_view bytes) {
  AppendVarint(out, bytes.size());
  out += bytes;
}

void EncodeContents(const Value& value, std::string& out) {
  if (IsScalar(value.type)) return AppendCounted(out, value.bytes);
  AppendVarint(out, value.elements.size());
  for (const Value& element : value.elements) {
    if (value.type == Type::kMap) AppendCounted(out, element.name);
    if (!IsSet(value.type)) out += static_cast<char>(element.type);
    EncodeContents(element, out);
  }
}

bool DecodeContents(ByteReader& in, size_t depth, Value& value) {
  const uint64_t count = in.Varint();
  if (count > in.remaining() || value.type > Type::kMap || depth > kMaxItemDepth + 1) return false;
  if (IsScalar(value.type)) {
    value.bytes = in.Bytes(count);
    return in.ok();
  }
  value.elements.reserve(std::min<size_t>(count, 1024));
  for (size_t i = 0; i < count; ++i) {
    Value& element = value.elements.emplace_back();
    if (value.type == Type::kMap) {
      element.name = in.Bytes(in.Varint());
      if (i > 0 && element.name <= value.elements[i - 1].name) return false;
    }
    element.type =
        IsSet(value.type) ? ElementType(value.type) : static_cast<Type>(in.Int<uint8_t>());
    if (!DecodeContents(in, depth + 1, element)) return false;
  }
  return in.ok();
}

bool IsNamedBefore(const Value& value, std::string_view name) { return value.name < name; }

}  // namespace

std::string_view NameOf(Type type) {
  return type <= Type::kMap ? kTypeNames[static_cast<size_t>(type)] : "?";
}

std::optional<Type> ParseType(std::string_view name) {
  const auto* found = std::ranges::find(kTypeNames, name);
  if (found == kTypeNames.end()) return std::nullopt;
  return static_cast<Type>(found - kTypeNames.begin());
}

Type ElementType(Type set) {
  INVARIANT(IsSet(set));
  return static_cast<Type>(static_cast<int>(set) - static_cast<int>(Type::kStringSet));
}

bool Value::operator==(const Value& other) const {
  const auto same = [this](const Value& a, const Value& b) {
    return (type != Type::kMap || a.name == b.name) && a == b;
  };
  return type == other.type && bytes == other.bytes &&
         std::ranges::equal(elements, other.elements, same);
}

const Value* Value::Find(std::string_view member) const {
  if (type != Type::kMap) return nullptr;
  const auto at = std::lower_bound(elements.begin(), elements.end(), member, IsNamedBefore);
  return at != elements.end() && at->name == member ? &*at : nullptr;
}

void Value::Set(std::string_view member, Value value) {
  INVARIANT(type == Type::kMap);
  value.name = member;
  const auto at = std::lower_bound(elements.begin(), elements.end(), member, IsNamedBefore);
  if (at != elements.end() && at->name == member) {
    *at = std::move(value);
  } else {
    elements.insert(at, std::move(value));
  }
}

size_t ValueSize(const Value& value) {
  if (value.type == Type::kNumber) return NumberSize(value.bytes);
  if (IsOrdered(value.type)) return value.bytes.size();
  if (IsScalar(value.type)) return 1;
  return ItemSize(value) + (IsSet(value.type) ? 0 : 3 + value.elements.size());
}

size_t ItemSize(const Item& item) {
  size_t size = 0;
  for (const Value& element : item.elements)
    size += ValueSize(element) + (item.type == Type::kMap ? element.name.size() : 0);
  return size;
}

absl::Status CheckItemLimits(const Item& item) {
  if (const size_t size = ItemSize(item); size > kMaxItemBytes) {
    return Invalid(phrase::kItemTooLarge, ": ", size, " of 409600 bytes; split the item");
  }
  if (DepthOf(item) > kMaxItemDepth) return Invalid(phrase::kTooDeep, ": an item has at most 32");
  return absl::OkStatus();
}

std::string EncodeItem(const Item& item) {
  INVARIANT(item.type == Type::kMap);
  std::string stored(1, '\0');  // flags
  EncodeContents(item, stored);
  return stored;
}

absl::StatusOr<Item> DecodeItem(std::string_view stored) {
  ByteReader in(stored);
  Item item;
  if (in.Int<uint8_t>() == 0 && DecodeContents(in, 0, item) && in.AtEnd()) return item;
  return absl::DataLossError("a stored item is damaged; backtrack the volume, or restore a backup");
}

}  // namespace hexad::dynamodb
