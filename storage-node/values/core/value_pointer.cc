#include "storage-node/values/core/value_pointer.h"

#include "quorum/base/bytes.h"
#include "quorum/base/check.h"

namespace hexad::storage_node {

uint64_t ValueBytes(const ValuePointer& pointer) {
  uint64_t bytes = 0;
  for (const ValueExtent& extent : pointer) bytes += extent.length;
  return bytes;
}

std::string EncodePointer(const ValuePointer& pointer) {
  INVARIANT(!pointer.empty() && ValueBytes(pointer) <= kMaxValueBytes);
  std::string bytes;
  for (const ValueExtent& extent : pointer) {
    AppendVarint(bytes, extent.file);
    AppendVarint(bytes, extent.offset);
    AppendVarint(bytes, extent.length);
    AppendLe(bytes, extent.checksum);
  }
  return bytes;
}

std::optional<ValuePointer> DecodePointer(std::string_view bytes) {
  constexpr uint64_t kMaxOffset = uint64_t{1} << 40;
  ValuePointer pointer;
  ByteReader reader(bytes);
  uint64_t room = kMaxValueBytes;
  do {
    const ValueExtent extent{reader.Varint(), reader.Varint(), reader.Varint(),
                             reader.Int<uint64_t>()};
    if (!reader.ok() || extent.length > room || extent.offset > kMaxOffset) return std::nullopt;
    room -= extent.length;
    pointer.push_back(extent);
  } while (!reader.AtEnd());
  return pointer;
}

}  // namespace hexad::storage_node
