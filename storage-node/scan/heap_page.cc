#include "storage-node/scan/heap_page.h"

#include <cstddef>

#include "quorum/base/bytes.h"
#include "quorum/base/check.h"

namespace hexad::storage_node::scan {
namespace {

// PageHeaderData
constexpr size_t kFlagsAt = 10;
constexpr size_t kLowerAt = 12;
constexpr size_t kUpperAt = 14;
constexpr size_t kSpecialAt = 16;
constexpr size_t kSizeAndVersionAt = 18;
constexpr size_t kItemsAt = 24;
constexpr uint16_t kLayoutVersion = 4;
constexpr uint16_t kAllVisibleFlag = 0x4;

// ItemIdData: 15 bits of offset, 2 of state and 15 of length
constexpr size_t kItemBytes = 4;
constexpr uint32_t kNormalItem = 1;

// HeapTupleHeaderData
constexpr size_t kColumnCountAt = 18;
constexpr size_t kInfoMaskAt = 20;
constexpr size_t kDataOffsetAt = 22;
constexpr size_t kNullBitmapAt = 23;
constexpr uint16_t kColumnCountMask = 0x7ff;
constexpr uint16_t kHasNullsFlag = 0x1;

// The low bits of a varlena's first byte
constexpr uint8_t kShortFlag = 0x1;
constexpr uint8_t kCompressedFlag = 0x2;
constexpr uint8_t kToastPointer = 0x1;  // the whole byte
constexpr char kOnDiskTag = 18;
constexpr size_t kToastPointerBytes = 18;
constexpr size_t kLongHeaderBytes = 4;

// With its header; 0 if that is malformed. REQUIRES: `rest` is not empty.
size_t VarlenaBytes(std::string_view rest) {
  const auto first = static_cast<uint8_t>(rest[0]);
  if (first == kToastPointer) {
    return rest.size() > 1 && rest[1] == kOnDiskTag ? kToastPointerBytes : 0;
  }
  if ((first & kShortFlag) != 0) return first >> 1;
  const size_t bytes = rest.size() < kLongHeaderBytes ? 0 : LoadLe<uint32_t>(rest.data()) >> 2;
  return bytes < kLongHeaderBytes ? 0 : bytes;
}

}  // namespace

std::optional<HeapPage> HeapPage::Of(std::string_view bytes) {
  if (bytes.size() != kScanPageBytes) return std::nullopt;
  const auto field = [bytes](size_t at) { return LoadLe<uint16_t>(bytes.data() + at); };
  HeapPage page;
  if (field(kUpperAt) == 0) {
    const bool is_zeros = bytes.front() == 0 && bytes.starts_with(bytes.substr(1));
    return is_zeros ? std::optional(page) : std::nullopt;
  }
  const bool is_sound = field(kSizeAndVersionAt) == (kScanPageBytes | kLayoutVersion) &&
                        field(kSpecialAt) == kScanPageBytes && field(kLowerAt) >= kItemsAt &&
                        field(kLowerAt) <= field(kUpperAt) && field(kUpperAt) <= kScanPageBytes;
  if (!is_sound) return std::nullopt;
  page.bytes_ = bytes;
  page.items_ = static_cast<uint16_t>((field(kLowerAt) - kItemsAt) / kItemBytes);
  page.is_all_visible_ = (field(kFlagsAt) & kAllVisibleFlag) != 0;
  return page;
}

std::optional<std::string_view> HeapPage::Tuple(uint16_t item) const {
  INVARIANT(item >= 1 && item <= items_);
  const auto pointer = LoadLe<uint32_t>(bytes_.data() + kItemsAt + (item - 1) * kItemBytes);
  if ((pointer >> 15 & 0x3) != kNormalItem) return std::string_view();
  const size_t offset = pointer & 0x7fff;
  const size_t length = pointer >> 17;
  if (length < kNullBitmapAt || offset + length > bytes_.size()) return std::nullopt;
  return std::string_view(bytes_.data() + offset, length);
}

bool SplitTuple(std::string_view tuple, std::span<const ScanColumn> columns,
                std::span<StoredValue> values) {
  INVARIANT(tuple.size() >= kNullBitmapAt && values.size() == columns.size());
  const size_t stored = LoadLe<uint16_t>(tuple.data() + kColumnCountAt) & kColumnCountMask;
  const bool has_nulls = (LoadLe<uint16_t>(tuple.data() + kInfoMaskAt) & kHasNullsFlag) != 0;
  size_t offset = static_cast<uint8_t>(tuple[kDataOffsetAt]);
  const size_t bitmap_end = kNullBitmapAt + (has_nulls ? (stored + 7) / 8 : 0);
  if (offset < bitmap_end || offset > tuple.size()) return false;
  for (size_t i = 0; i < columns.size(); ++i) {
    const ScanColumn column = columns[i];
    if (i >= stored || (has_nulls && (tuple[kNullBitmapAt + i / 8] >> i % 8 & 1) == 0)) {
      const bool needs_default =
          (column.flags & kScanHasDefault) != 0 && column.flags != kScanHasDefault;
      if (i >= stored && needs_default) return false;
      values[i] = {};
      continue;
    }
    const bool is_varlena = column.length == kScanVarlena;
    // Padding is zeros. A short header is not, and is not aligned.
    if (!is_varlena || (offset < tuple.size() && tuple[offset] == 0)) {
      offset = (offset + column.alignment - 1) & ~(column.alignment - size_t{1});
    }
    if (offset >= tuple.size()) return false;
    const size_t bytes =
        is_varlena ? VarlenaBytes(tuple.substr(offset)) : static_cast<size_t>(column.length);
    if (bytes == 0 || bytes > tuple.size() - offset) return false;
    values[i] = {tuple.data() + offset, bytes};
    offset += bytes;
  }
  return true;
}

std::optional<std::string_view> VarlenaContent(StoredValue value) {
  const auto first = static_cast<uint8_t>(value.front());
  if (first == kToastPointer) return std::nullopt;
  if ((first & kShortFlag) != 0) return value.substr(1);
  if ((first & kCompressedFlag) != 0) return std::nullopt;
  return value.substr(kLongHeaderBytes);
}

}  // namespace hexad::storage_node::scan
