// The CRC-32C of RocksDB's log, computed by ISA-L.
//
// Debian builds RocksDB for any processor, so its own function walks tables, which takes 8 % of the
// machine under bulk writes. The linker leads RocksDB's calls here (storage-node/CMakeLists.txt). The values are the same (contract.rocksdb_crc_test). A RocksDB that names or binds
// it differently goes on with its own.
#include <isa-l/crc.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>

extern "C" uint32_t HexadExtendCrc(uint32_t crc, const char* data, size_t size) {
  constexpr size_t kMostAtOnce = size_t{1} << 30;                          // ISA-L takes an int
  auto* next = reinterpret_cast<unsigned char*>(const_cast<char*>(data));  // it only reads
  uint32_t state = ~crc;
  while (size > 0) {
    const size_t part = std::min(size, kMostAtOnce);
    state = crc32_iscsi(next, static_cast<int>(part), state);
    next += part;
    size -= part;
  }
  return ~state;
}
