#include "storage-node/store/rocksdb_table_footer.h"

#include "quorum/base/bytes.h"
#include "rocksdb/table.h"

namespace hexad::storage_node {

// checksum_type:u8 (offset:varint size:varint){2} zeros version:u32 magic:u64
bool IsValidTableFooter(std::string_view footer, uint64_t table_bytes) {
  static_assert(kTableFormatVersion == 5, "stored tables of version 5 must stay valid");
  constexpr uint64_t kMagic = 0x88e241b785f4cff7;
  constexpr size_t kHandleBytes = 40;
  constexpr uint64_t kBlockTrailerBytes = 5;
  ByteReader fields(footer);
  const auto checksum_type = fields.Int<uint8_t>();
  ByteReader handles(fields.Bytes(kHandleBytes));
  const auto version = fields.Int<uint32_t>();
  const auto magic = fields.Int<uint64_t>();
  const auto next_block_fits = [&] {
    const uint64_t offset = handles.Varint();
    const uint64_t size = handles.Varint();
    return handles.ok() && offset < table_bytes && size < table_bytes &&
           offset + size + kBlockTrailerBytes + kTableFooterBytes <= table_bytes;
  };
  const bool metaindex_fits = next_block_fits();
  const bool index_fits = next_block_fits();
  return fields.AtEnd() && magic == kMagic && version == kTableFormatVersion &&
         checksum_type != rocksdb::kNoChecksum && checksum_type <= rocksdb::kXXH3 &&
         metaindex_fits && index_fits;
}

}  // namespace hexad::storage_node
