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

// REQUIRES: `record` has a whole header.
size_t DeclaredBytes(std::string_view record) {
  return kHeaderBytes + LoadLe<uint16_t>(record.data() + kLengthOffset);
}

// The record at this offset, or as much of it as the block has. Empty after the last one.
std::string_view RecordAt(std::string_view block, size_t at) {
  if (at >= block.size() || at + kHeaderBytes > kRecordBlockBytes) return {};
  const std::string_view rest = block.substr(at);
  return rest.size() < kHeaderBytes ? rest : rest.substr(0, DeclaredBytes(rest));
}

bool IsIntact(std::string_view record) {
  constexpr int kMaskRotation = 15;  // from RocksDB's util/crc32c.h
  constexpr uint32_t kMaskDelta = 0xa282ead8;
  if (record.size() < kHeaderBytes || record.size() < DeclaredBytes(record)) return false;
  const std::string_view covered = record.substr(kTypeOffset);
  const uint32_t crc = HexadExtendCrc(0, covered.data(), covered.size());
  return std::rotr(crc, kMaskRotation) + kMaskDelta == LoadLe<uint32_t>(record.data());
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

size_t FirstDamagedRecord(std::string_view block) {
  for (size_t at = 0;;) {
    const std::string_view record = RecordAt(block, at);
    if (record.empty()) return block.size();
    if (!IsIntact(record)) return at;
    at += record.size();
  }
}

// The first sector may also hold earlier records, from an earlier write.
bool HasUnwrittenSector(std::string_view block, size_t at) {
  for (const size_t end = at + RecordAt(block, at).size(); at < end;) {
    const size_t rest_of_sector = kSectorBytes - at % kSectorBytes;
    if (IsZeros(block.substr(at, rest_of_sector))) return true;
    at += rest_of_sector;
  }
  return false;
}

}  // namespace hexad::storage_node
