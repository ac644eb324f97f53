// Finds what a power cut has torn in the record format of RocksDB's WAL and MANIFEST
// (db/log_format.h). Such a file is a series of blocks, and no record crosses a block boundary.
#pragma once

#include <cstddef>
#include <string_view>

namespace hexad::storage_node {

inline constexpr size_t kRecordBlockBytes = 32 << 10;

// The offset of the block's first zeroed header, or its size. RocksDB would skip from there to the
// next block, and would report one to six zeros at the end of a file as a truncated header.
size_t FirstZeroedHeader(std::string_view block);

// The offset of the block's first damaged record if a sector of it was never written, and so reads
// as zeros. Otherwise the block's size.
size_t FirstTornRecord(std::string_view block);

}  // namespace hexad::storage_node
