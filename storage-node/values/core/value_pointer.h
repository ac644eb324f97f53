// Pointers into value files. A value is the concatenation of its extents:
//
//   pointer := (file:varint offset:varint length:varint checksum:u64)+
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/container/inlined_vector.h"

namespace hexad::storage_node {

// Other values stay in RocksDB.
inline constexpr size_t kMinValueBytes = 512;
inline constexpr size_t kMaxValueBytes = size_t{2} << 20;

// Appends are padded to this, so that a torn write cannot reach bytes that were synced earlier.
inline constexpr size_t kValueBlockBytes = 4096;

struct ValueExtent {
  uint64_t file = 0;  // its number
  uint64_t offset = 0;
  uint64_t length = 0;
  uint64_t checksum = 0;
  friend bool operator==(const ValueExtent&, const ValueExtent&) = default;
};

using ValuePointer = absl::InlinedVector<ValueExtent, 1>;

uint64_t ValueBytes(const ValuePointer& pointer);

// REQUIRES: at least one extent, and at most kMaxValueBytes.
std::string EncodePointer(const ValuePointer& pointer);
// Nothing if the bytes are malformed or the value would exceed kMaxValueBytes.
std::optional<ValuePointer> DecodePointer(std::string_view bytes);

}  // namespace hexad::storage_node
