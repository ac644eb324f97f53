#include "storage-node/store/rocksdb_records.h"

#include <bit>
#include <cstdint>

#include "quorum/base/bytes.h"
#include "storage-node/store/rocksdb_crc.h"

namespace hexad::storage_node {
namespace {

constexpr size_t kHeaderBytes = 7;  // checksum:4 length:2 type:1
constexpr size_t kLengthOffset = 4;
constexpr size_t kTypeOffset = 6;
constexpr size_t kSectorBytes = 512;

bool IsZeros(std::string_view bytes) { return bytes.find_first_not_of('\0') == bytes.npos; }

// The record at this offset, or as much of it as the block has. Empty behind the last one.
std::string_view RecordAt(std::string_view block, size_t at) {
  if (at >= block.size() || at + kHeaderBytes > kRecordBlockBytes) return {};
  const std::string_view rest = block.substr(at);
  if (rest.size() < kHeaderBytes) return rest;
  return rest.substr(0, kHeaderBytes + LoadLe<uint16_t>(rest.data() + kLengthOffset));
}

bool IsIntact(std::string_view record) {
  constexpr int kMaskRotation = 15;  // from RocksDB's util/crc32c.h
  constexpr uint32_t kMaskDelta = 0xa282ead8;
  if (record.size() < kHeaderBytes) return false;
  const std::string_view covered = record.substr(kTypeOffset);
  const uint32_t crc = HexadExtendCrc(0, covered.data(), covered.size());
  return std::rotr(crc, kMaskRotation) + kMaskDelta == LoadLe<uint32_t>(record.data());
}

// The first sector may also hold earlier records, from an earlier write.
bool HasUnwrittenSector(std::string_view block, size_t at, size_t bytes) {
  for (size_t from = at; from < at + bytes;) {
    const size_t rest_of_sector = kSectorBytes - from % kSectorBytes;
    if (IsZeros(block.substr(from, rest_of_sector))) return true;
    from += rest_of_sector;
  }
  return false;
}

}  // namespace

size_t FirstZeroedHeader(std::string_view block) {
  for (size_t at = 0;;) {
    const std::string_view record = RecordAt(block, at);
    if (record.empty()) return block.size();
    // Like RocksDB, ignore the checksum of a complete header.
    const size_t from = record.size() < kHeaderBytes ? 0 : kLengthOffset;
    if (IsZeros(record.substr(from, kHeaderBytes - from))) return at;
    at += record.size();
  }
}

size_t FirstTornRecord(std::string_view block) {
  for (size_t at = 0;;) {
    const std::string_view record = RecordAt(block, at);
    if (!IsIntact(record)) return HasUnwrittenSector(block, at, record.size()) ? at : block.size();
    at += record.size();
  }
}

}  // namespace hexad::storage_node
