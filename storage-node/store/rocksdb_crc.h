// The CRC-32C of RocksDB's log, computed by ISA-L.
//
// Debian builds RocksDB for any processor, so its own function walks tables, which takes 8 % of the
// machine under bulk writes. The linker redirects RocksDB's calls here (storage-node/CMakeLists.txt).
// The values are the same (contract.rocksdb_crc_test). A RocksDB that names or binds the function
// differently keeps using its own.
#pragma once

#include <cstddef>
#include <cstdint>

extern "C" uint32_t HexadExtendCrc(uint32_t crc, const char* data, size_t size);
