// Finds damage in the record format of RocksDB's WAL and MANIFEST (db/log_format.h). Such a file is
// a series of blocks, and no physical record crosses a block boundary.
#pragma once

#include <cstddef>
#include <string_view>

namespace hexad::storage_node {

inline constexpr size_t kRecordBlockBytes = 32 << 10;

// The offset of the block's first zeroed header, or its size. RocksDB would skip from there to the
// next block, and would report one to six zeros at the end of a file as a truncated header.
size_t FirstZeroedHeader(std::string_view block);

// The offset of the block's first record that is incomplete or fails its checksum, or its size.
size_t FirstDamagedRecord(std::string_view block);

// Whether a sector of the record at this offset reads as zeros, as one does that was never written.
bool HasUnwrittenSector(std::string_view block, size_t at);

}  // namespace hexad::storage_node
