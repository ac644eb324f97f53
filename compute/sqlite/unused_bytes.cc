#include "compute/sqlite/unused_bytes.h"

namespace hexad::compute {
namespace {

enum BtreePageType : uint8_t {
  kInteriorIndex = 2,
  kInteriorTable = 5,
  kLeafIndex = 10,
  kLeafTable = 13,
};
constexpr size_t kLeafHeaderBytes = 8;
constexpr size_t kInteriorHeaderBytes = 12;
constexpr size_t kFirstFreeblockAt = 1;  // 0 if there is none
constexpr size_t kCellCountAt = 3;
constexpr size_t kContentStartAt = 5;  // 0 means 65,536
constexpr size_t kLargestRootAt = 52;  // in the file's header; 0 without auto_vacuum

size_t LoadBe16(std::string_view page, size_t at) {
  return size_t{static_cast<uint8_t>(page[at])} << 8 | static_cast<uint8_t>(page[at + 1]);
}

// A new database has no header before its first commit.
bool MayHavePointerMaps(std::string_view header) {
  return !header.starts_with("SQLite format 3") || header.size() < kLargestRootAt + 4 ||
         header.substr(kLargestRootAt, 4).find_first_not_of('\0') != std::string_view::npos;
}

}  // namespace

std::string WithoutUnusedBytes(std::string_view page, std::string_view header,
                               uint64_t page_count) {
  std::string result(page);
  if (page.size() < kInteriorHeaderBytes) return result;
  const auto type = static_cast<uint8_t>(page[0]);
  const bool is_leaf = type == kLeafIndex || type == kLeafTable;
  // A pointer map begins with a byte from 1 to 5.
  const bool is_interior =
      (type == kInteriorIndex || type == kInteriorTable) && !MayHavePointerMaps(header);
  if (!is_leaf && !is_interior) return result;
  // Overflow and freelist pages begin with a big-endian page number. The margin of 2^24 pages is for
  // those that the transaction has not written yet.
  if ((page_count >> 24) + 1 >= type) return result;

  const size_t pointers = is_leaf ? kLeafHeaderBytes : kInteriorHeaderBytes;
  const size_t from = pointers + 2 * LoadBe16(page, kCellCountAt);
  const size_t stored = LoadBe16(page, kContentStartAt);
  const size_t to = stored == 0 ? 65'536 : stored;
  if (from >= to || to > page.size()) return result;
  // A damaged header can put the region over cells that SQLite still reads.
  const size_t freeblock = LoadBe16(page, kFirstFreeblockAt);
  if (freeblock != 0 && freeblock < to) return result;
  for (size_t at = pointers; at < from; at += 2) {
    if (LoadBe16(page, at) < to) return result;
  }
  result.replace(from, to - from, to - from, '\0');
  return result;
}

}  // namespace hexad::compute
