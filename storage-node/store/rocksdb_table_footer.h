// Checks the footer of a RocksDB table, which has no checksum.
//
// RocksDB opens most tables at their first read, and 7.8 can forget that this failed (see
// rocksdb_block_checksum.cc). So StoreFiles checks the footer first, and notes the failure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace hexad::storage_node {

inline constexpr size_t kTableFooterBytes = 53;
inline constexpr uint32_t kTableFormatVersion = 5;  // the newest that RocksDB 7.8 reads

// `footer` is the end of a table of `table_bytes`. If it passes, any damage in it either has no
// effect or fails the checksum of a block.
bool IsValidTableFooter(std::string_view footer, uint64_t table_bytes);

}  // namespace hexad::storage_node
