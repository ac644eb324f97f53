#include "compute/dynamodb/tree/node.h"

#include <algorithm>
#include <optional>

#include "process/status_macros.h"
#include "quorum/base/bytes.h"
#include "quorum/base/check.h"

namespace hexad::dynamodb {
namespace {

constexpr size_t kSizeAt = 2;
constexpr size_t kOffsetBytes = 2;
constexpr size_t kLengthsBytes = 4;
constexpr size_t kLargeBit = 0x8000;
constexpr size_t kMaxCells = kNodeCapacity / (kOffsetBytes + kLengthsBytes);

size_t Load16(const std::string& page, size_t at) { return LoadLe<uint16_t>(page.data() + at); }
void Store16(std::string& page, size_t at, size_t value) {
  StoreLe(page.data() + at, static_cast<uint16_t>(value));
}
size_t SlotAt(size_t index) { return kTreeNodeHeaderBytes + index * kOffsetBytes; }

size_t OffsetOf(const std::string& page, size_t index) {
  return std::min(Load16(page, SlotAt(index)), kTablePageBytes - kLengthsBytes);
}

size_t EndOfCell(const std::string& page, size_t at) {
  return at + kLengthsBytes + Load16(page, at) + (Load16(page, at + 2) & ~kLargeBit);
}

void StoreCell(std::string& page, size_t at, const Cell& cell) {
  INVARIANT(at + cell.bytes() - kOffsetBytes <= page.size());
  Store16(page, at, cell.key.size());
  Store16(page, at + 2, cell.value.size() | (cell.is_large ? kLargeBit : 0));
  char* key = page.data() + at + kLengthsBytes;
  cell.value.copy(key + cell.key.copy(key, cell.key.size()), cell.value.size());
}

std::vector<size_t> DescendingOffsets(const std::string& page) {
  std::vector<size_t> offsets(Node(page).size());
  for (size_t i = 0; i < offsets.size(); ++i) offsets[i] = OffsetOf(page, i);
  std::sort(offsets.rbegin(), offsets.rend());
  return offsets;
}

// All gaps, not only the newest: release 0.3.0 left removed cells in place.
void ZeroGaps(std::string& page) {
  const std::vector<size_t> offsets = DescendingOffsets(page);
  size_t top = page.size();
  const auto zero_from = [&](size_t from) {
    if (from < top) std::fill(page.data() + from, page.data() + top, '\0');
  };
  for (const size_t at : offsets) {
    zero_from(EndOfCell(page, at));
    top = at;
  }
  zero_from(SlotAt(offsets.size()));
}

// The highest place with room for `bytes`, if there is also room for one more offset.
std::optional<size_t> FindGap(const std::string& page, size_t bytes) {
  const std::vector<size_t> offsets = DescendingOffsets(page);
  const size_t floor = SlotAt(offsets.size() + 1);
  if (!offsets.empty() && offsets.back() < floor) return std::nullopt;
  size_t top = page.size();
  for (const size_t at : offsets) {
    if (EndOfCell(page, at) + bytes <= top) break;
    top = at;
  }
  return floor + bytes <= top ? std::optional(top - bytes) : std::nullopt;
}

}  // namespace

bool Node::IsValid() const {
  const size_t count = Load16(*page_, kSizeAt);
  if (count > kMaxCells || (!is_leaf() && (kind() != NodeKind::kInner || count == 0))) return false;
  for (size_t i = 0; i < count; ++i) {
    const size_t at = Load16(*page_, SlotAt(i));
    if (at < SlotAt(count) || at + kLengthsBytes > kTablePageBytes) return false;
    if (EndOfCell(*page_, at) > kTablePageBytes) return false;
  }
  return true;
}

size_t Node::size() const { return std::min(Load16(*page_, kSizeAt), kMaxCells); }

Cell Node::At(size_t index) const {
  const size_t at = OffsetOf(*page_, index);
  const std::string_view rest = std::string_view(*page_).substr(at + kLengthsBytes);
  const std::string_view key = rest.substr(0, Load16(*page_, at));
  const size_t length = Load16(*page_, at + 2);
  return {key, rest.substr(key.size(), length & ~kLargeBit), (length & kLargeBit) != 0};
}

PageId Node::ChildAt(size_t index) const { return ByteReader(At(index).value).Int<PageId>(); }

size_t Node::Find(std::string_view key) const {
  size_t low = is_leaf() ? 0 : 1;
  for (size_t high = size(); low < high;) {
    const size_t middle = (low + high) / 2;
    const int order = At(middle).key.compare(key);
    if (order < 0 || (order == 0 && !is_leaf())) {
      low = middle + 1;
    } else {
      high = middle;
    }
  }
  return is_leaf() ? low : low - 1;
}

std::vector<Cell> Node::Cells() const {
  std::vector<Cell> cells(size());
  for (size_t i = 0; i < cells.size(); ++i) cells[i] = At(i);
  return cells;
}

absl::StatusOr<Node> ReadNode(Pager& pager, PageId page, size_t depth) {
  constexpr size_t kMaxTreeDepth = 64;  // only a cycle is deeper
  ASSIGN_OR_RETURN(const std::string* bytes, pager.Read(page));
  const Node node(*bytes);
  if (depth > kMaxTreeDepth || !node.IsValid() || (depth > 0 && node.size() == 0))
    return DamagedPage(page);
  return node;
}

size_t BytesOf(std::span<const Cell> cells) {
  size_t bytes = 0;
  for (const Cell& cell : cells) bytes += cell.bytes();
  return bytes;
}

void WriteNode(std::string& page, NodeKind kind, std::span<const Cell> cells) {
  INVARIANT(BytesOf(cells) <= kNodeCapacity);
  std::fill(page.begin() + kTreeNodeHeaderBytes, page.end(), '\0');
  page.front() = static_cast<char>(kind);
  Store16(page, kSizeAt, cells.size());
  size_t at = page.size();
  for (size_t i = 0; i < cells.size(); ++i) {
    at -= cells[i].bytes() - kOffsetBytes;
    StoreCell(page, at, cells[i]);
    Store16(page, SlotAt(i), at);
  }
}

bool InsertCell(std::string& page, size_t index, const Cell& cell) {
  const auto at = FindGap(page, cell.bytes() - kOffsetBytes);
  if (!at.has_value()) return false;
  const size_t size = Node(page).size();
  for (size_t i = size; i > index; --i) Store16(page, SlotAt(i), Load16(page, SlotAt(i - 1)));
  Store16(page, SlotAt(index), *at);
  Store16(page, kSizeAt, size + 1);
  StoreCell(page, *at, cell);
  return true;
}

bool ReplaceCell(std::string& page, size_t index, const Cell& cell) {
  const size_t old_bytes = Node(page).At(index).bytes();
  if (cell.bytes() > old_bytes) return false;
  StoreCell(page, OffsetOf(page, index), cell);
  if (cell.bytes() < old_bytes) ZeroGaps(page);
  return true;
}

void EraseCell(std::string& page, size_t index) {
  const size_t size = Node(page).size();
  for (size_t i = index + 1; i < size; ++i) Store16(page, SlotAt(i - 1), Load16(page, SlotAt(i)));
  TruncateNode(page, size - 1);
}

void TruncateNode(std::string& page, size_t size) {
  Store16(page, kSizeAt, size);
  ZeroGaps(page);
}

}  // namespace hexad::dynamodb
