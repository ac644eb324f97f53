#include "compute/dynamodb/tables/keys.h"

#include <openssl/evp.h>

#include <algorithm>
#include <array>

#include "compute/dynamodb/values/error.h"
#include "compute/dynamodb/values/phrases.h"
#include "process/status_macros.h"
#include "quorum/base/bytes.h"
#include "quorum/base/check.h"

namespace hexad::dynamodb {
namespace {

absl::Status CheckKeySize(const KeyAttribute& attribute, size_t bytes) {
  const size_t limit = attribute.is_sort_key ? 1024 : 2048;
  if (bytes <= limit) return absl::OkStatus();
  return Invalid("The key ", Quote(attribute.name), " has a size of ", bytes,
                 " bytes, and the limit is ", limit);
}

}  // namespace

std::string KeyHash(std::string_view bytes) {
  // Looking it up costs more than hashing a key.
  static const EVP_MD* const kSha256 = EVP_MD_fetch(nullptr, "SHA256", nullptr);
  std::array<uint8_t, EVP_MAX_MD_SIZE> digest{};
  INVARIANT(EVP_Digest(bytes.data(), bytes.size(), digest.data(), nullptr, kSha256, nullptr) == 1);
  return {digest.begin(), digest.begin() + 16};
}

std::string OrderedInteger(uint64_t value) {
  std::string key;
  AppendLe(key, __builtin_bswap64(value));
  return key;
}

uint64_t LeadingInteger(std::string_view key) {
  return __builtin_bswap64(ByteReader(key).Int<uint64_t>());
}

std::string KeyPartPrefix(std::string_view bytes) {
  std::string escaped;
  escaped.reserve(bytes.size() + 2);
  for (const char byte : bytes) {
    escaped += byte;
    if (byte == '\0') escaped += '\xff';
  }
  return escaped;
}

std::string KeyPart(const Value& value) {
  return value.type == Type::kNumber ? value.bytes : KeyPartPrefix(value.bytes) + '\0' + '\1';
}

absl::Status KeyAttribute::Check(const Value& value) const {
  if (value.type != type)
    return Invalid(phrase::kInvalidValue, ": the key ", Quote(name), " has type ", NameOf(type),
                   " in the schema, not ", NameOf(value.type));
  if (value.bytes.empty())
    return Invalid("The key ", Quote(name), " cannot be an empty ",
                   type == Type::kString ? "string" : "binary");
  return CheckKeySize(*this, value.bytes.size());
}

const KeyAttribute* FindAttribute(const KeySchema& schema, std::string_view name) {
  const auto found = std::ranges::find(schema, name, &KeyAttribute::name);
  return found == schema.end() ? nullptr : &*found;
}

absl::StatusOr<std::optional<std::string>> TreeKey(const KeySchema& schema, const Item& item) {
  std::array<std::string, 2> parts;
  std::array<size_t, 2> sizes{};
  bool is_complete = true;
  for (const KeyAttribute& attribute : schema) {
    const Value* value = item.Find(attribute.name);
    is_complete = is_complete && value != nullptr;
    if (value == nullptr) continue;
    const size_t half = attribute.is_sort_key ? 1 : 0;
    RETURN_IF_ERROR(attribute.Check(*value));
    RETURN_IF_ERROR(CheckKeySize(attribute, sizes[half] += value->bytes.size()));
    parts[half] += KeyPart(*value);
  }
  if (!is_complete) return std::nullopt;
  return KeyHash(parts[0]) + parts[1];
}

Item KeyOf(const KeySchema& schema, const Item& item, Item key) {
  for (const KeyAttribute& attribute : schema) {
    if (const Value* value = item.Find(attribute.name)) key.Set(attribute.name, *value);
  }
  return key;
}

}  // namespace hexad::dynamodb
