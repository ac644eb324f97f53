#include "quorum/log/compressed_payload.h"

#include <lz4.h>

#include "quorum/base/check.h"

namespace hexad::quorum {
namespace {

// A shorter payload shares a packet and a disk block with its neighbours anyway.
constexpr size_t kShortestCompressed = 512;

}  // namespace

RecordView Compress(const RecordView& record, PayloadBuffer& buffer) {
  INVARIANT(!record.is_compressed && record.payload.size() <= buffer.size());
  if (record.payload.size() < kShortestCompressed) return record;
  const auto plain = static_cast<int>(record.payload.size());
  const int size = LZ4_compress_default(record.payload.data(), buffer.data(), plain, plain / 8 * 7);
  if (size == 0) return record;  // it does not fit
  RecordView compressed = record;
  compressed.is_compressed = true;
  compressed.payload = {buffer.data(), static_cast<size_t>(size)};
  return compressed;
}

std::optional<RecordView> Expand(const RecordView& record, PayloadBuffer& buffer) {
  INVARIANT(record.is_compressed && record.payload.size() <= kMaxPayloadBytes);
  const int size =
      LZ4_decompress_safe(record.payload.data(), buffer.data(),
                          static_cast<int>(record.payload.size()), static_cast<int>(buffer.size()));
  if (size <= 0) return std::nullopt;
  RecordView plain = record;
  plain.is_compressed = false;
  plain.payload = {buffer.data(), static_cast<size_t>(size)};
  return plain;
}

}  // namespace hexad::quorum
