// Verifies the blocks of RocksDB's tables, and notes each failure for the thread that read.
//
// RocksDB 7.8 forgets an iterator's error when it seeks past a range deletion (facebook/rocksdb
// #11785), and then omits the rest of the damaged table. So the linker redirects its calls here
// (storage-node/CMakeLists.txt), and WholeIterator looks at the note. RocksDB 8.5.2 has the fix.
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/strings/str_cat.h"
#include "quorum/base/bytes.h"
#include "rocksdb/status.h"
#include "rocksdb/table.h"
#include "storage-node/store/rocksdb_files.h"

namespace rocksdb {
uint32_t ComputeBuiltinChecksum(ChecksumType type, const char* data,
                                size_t size);  // not in include/
}  // namespace rocksdb

namespace hexad::storage_node {

// The signature of rocksdb::VerifyBlockChecksum.
rocksdb::Status VerifyBlock(rocksdb::ChecksumType type, const char* block, size_t size,
                            const std::string& file, uint64_t offset) __asm__("HexadVerifyBlock");

rocksdb::Status VerifyBlock(rocksdb::ChecksumType type, const char* block, size_t size,
                            const std::string& file, uint64_t offset) {
  const size_t covered = size + 1;  // the compression type follows the block, then the checksum
  if (rocksdb::ComputeBuiltinChecksum(type, block, covered) == LoadLe<uint32_t>(block + covered)) {
    return rocksdb::Status::OK();
  }
  StoreFiles::NoteFailedRead(EBADMSG);
  return rocksdb::Status::Corruption(
      absl::StrCat("block checksum mismatch in ", file, " offset ", offset, " size ", size));
}

}  // namespace hexad::storage_node
