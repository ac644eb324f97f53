#include "files/core/tree_node.h"

#include <algorithm>
#include <cstring>
#include <string>
#include <utility>
#include <vector>

#include "quorum/base/check.h"

namespace hexad::compute::files {
namespace {

constexpr uint32_t kNodeMagic = 0x45525448;  // "HTRE"
constexpr size_t kHeaderBytes = 16;
constexpr size_t kSlotBytes = 2;
constexpr size_t kCellHeaderBytes = 3;
constexpr size_t kCountAt = 6;
constexpr size_t kCellsAt = 8;
constexpr size_t kDeadAt = 12;

size_t CellsBegin(std::string_view page) { return LoadLe<uint32_t>(page.data() + kCellsAt); }
size_t DeadBytes(std::string_view page) { return LoadLe<uint32_t>(page.data() + kDeadAt); }

void SetCount(std::string& page, size_t count) {
  StoreLe(page.data() + kCountAt, static_cast<uint16_t>(count));
}

size_t CellBytes(std::string_view cell) {
  return kCellHeaderBytes + static_cast<uint8_t>(cell[0]) + LoadLe<uint16_t>(cell.data() + 1);
}

size_t CellOffset(std::string_view page, size_t i) {
  return LoadLe<uint16_t>(page.data() + kHeaderBytes + i * kSlotBytes);
}

// All entries again, without dead bytes between them.
void Compact(std::string& page) {
  const std::string old = page;
  const NodeView node(old);
  MakeNode(page, node.level());
  for (size_t i = 0; i < node.count(); ++i) {
    INVARIANT(InsertEntry(page, i, node.key(i), node.value(i)));
  }
}

}  // namespace

const char* NodeView::Cell(size_t i) const { return page_.data() + CellOffset(page_, i); }

std::string_view NodeView::key(size_t i) const {
  const char* cell = Cell(i);
  return {cell + kCellHeaderBytes, static_cast<uint8_t>(cell[0])};
}

std::string_view NodeView::value(size_t i) const {
  const char* cell = Cell(i);
  return {cell + kCellHeaderBytes + static_cast<uint8_t>(cell[0]), LoadLe<uint16_t>(cell + 1)};
}

size_t NodeView::LowerBound(std::string_view key) const {
  size_t from = 0;
  size_t end = count();
  while (from < end) {
    const size_t middle = (from + end) / 2;
    if (this->key(middle) < key) {
      from = middle + 1;
    } else {
      end = middle;
    }
  }
  return from;
}

size_t NodeView::ChildFor(std::string_view key) const {
  const size_t at = LowerBound(key);
  if (at < count() && this->key(at) == key) return at;
  return at == 0 ? 0 : at - 1;
}

size_t NodeView::used_bytes() const {
  return count() * kSlotBytes + page_.size() - CellsBegin(page_) - DeadBytes(page_);
}

size_t NodeCapacity(size_t page_size) { return page_size - kHeaderBytes; }

size_t EntryBytes(size_t key_size, size_t value_size) {
  return kSlotBytes + kCellHeaderBytes + key_size + value_size;
}

bool IsSoundNode(std::string_view page) {
  if (LoadLe<uint32_t>(page.data()) != kNodeMagic) return false;
  const NodeView node(page);
  const size_t count = node.count();
  const size_t cells = CellsBegin(page);
  if (node.level() >= kMostLevels || cells > page.size()) return false;
  if (kHeaderBytes + count * kSlotBytes > cells) return false;
  if (node.level() > 0 && count == 0) return false;
  std::vector<std::pair<size_t, size_t>> places;  // of the cells: begin, end
  places.reserve(count);
  for (size_t i = 0; i < count; ++i) {
    const size_t at = CellOffset(page, i);
    if (at < cells || at > page.size() - kCellHeaderBytes) return false;
    const size_t bytes = CellBytes(page.substr(at));
    if (bytes > page.size() - at) return false;
    places.emplace_back(at, at + bytes);
    if (node.key(i).size() > kMostKeyBytes || node.value(i).size() > kMostValueBytes) return false;
    if (i > 0 && node.key(i - 1) >= node.key(i)) return false;
    if (node.level() > 0 && node.value(i).size() != sizeof(uint32_t)) return false;
  }
  if (node.level() > 0 && !node.key(0).empty()) return false;
  // Who changes one cell must not change another.
  std::ranges::sort(places);
  size_t dead = 0;
  size_t end = cells;
  for (const auto& [from, until] : places) {
    if (from < end) return false;
    dead += from - end;
    end = until;
  }
  return dead + page.size() - end == DeadBytes(page);
}

void MakeNode(std::string& page, unsigned level) {
  page.assign(page.size(), '\0');
  StoreLe(page.data(), kNodeMagic);
  page[4] = static_cast<char>(level);
  StoreLe(page.data() + kCellsAt, static_cast<uint32_t>(page.size()));
}

bool InsertEntry(std::string& page, size_t at, std::string_view key, std::string_view value) {
  const NodeView node(page);
  const size_t count = node.count();
  if (node.used_bytes() + EntryBytes(key.size(), value.size()) > NodeCapacity(page.size())) {
    return false;
  }
  const size_t bytes = kCellHeaderBytes + key.size() + value.size();
  if (kHeaderBytes + (count + 1) * kSlotBytes + bytes > CellsBegin(page)) Compact(page);
  const size_t cell = CellsBegin(page) - bytes;
  page[cell] = static_cast<char>(key.size());
  StoreLe(&page[cell + 1], static_cast<uint16_t>(value.size()));
  page.replace(cell + kCellHeaderBytes, key.size(), key);
  page.replace(cell + kCellHeaderBytes + key.size(), value.size(), value);
  StoreLe(page.data() + kCellsAt, static_cast<uint32_t>(cell));
  char* slot = page.data() + kHeaderBytes + at * kSlotBytes;
  std::memmove(slot + kSlotBytes, slot, (count - at) * kSlotBytes);
  StoreLe(slot, static_cast<uint16_t>(cell));
  SetCount(page, count + 1);
  return true;
}

void EraseEntries(std::string& page, size_t first, size_t erased) {
  const size_t count = NodeView(page).count();
  size_t dead = DeadBytes(page);
  for (size_t i = first; i < first + erased; ++i) {
    const size_t cell = CellOffset(page, i);
    const size_t bytes = CellBytes(std::string_view(page).substr(cell));
    page.replace(cell, bytes, bytes, '\0');  // or a clone would get the names of deleted files
    dead += bytes;
  }
  char* slot = page.data() + kHeaderBytes + first * kSlotBytes;
  std::memmove(slot, slot + erased * kSlotBytes, (count - first - erased) * kSlotBytes);
  StoreLe(page.data() + kDeadAt, static_cast<uint32_t>(dead));
  SetCount(page, count - erased);
}

void SetValue(std::string& page, size_t at, std::string_view value) {
  const std::string_view old = NodeView(page).value(at);
  INVARIANT(old.size() == value.size());
  page.replace(static_cast<size_t>(old.data() - page.data()), value.size(), value);
}

}  // namespace hexad::compute::files
