#include "storage-node/store/rocksdb_crc.h"

#include <isa-l/crc.h>

#include <algorithm>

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
